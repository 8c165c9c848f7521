package outside

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
)

// Ask reads the status from an agent's socket.
func Ask(ctx context.Context, socket string) (Status, error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}
	client := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://agent/v1/status", nil)
	if err != nil {
		return Status{}, err
	}
	answer, err := client.Do(request)
	if err != nil {
		return Status{}, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", answer.Status, text)
	}
	if err != nil {
		return Status{}, err
	}
	return Parse(string(text))
}
