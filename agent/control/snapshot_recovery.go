package control

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// Upload asks what a recovery from an uploaded snapshot would do besides restoring etcd's data.
type Upload struct {
	Snapshot string `json:"snapshot"` // its name on the board
	// History is what a laptop has seen of the fleet, in the format of [Access.Manifest]. The board stores it with the
	// snapshot, and a recovery from that snapshot does not fall behind it. It is empty for a command on a board.
	History []byte `json:"history,omitempty"`
}

// UploadEffects is the response to an [Upload].
type UploadEffects struct {
	Settings []SettingChange `json:"settings"`
	// Notes says which of the snapshot's settings are not restored, and why.
	Notes []string `json:"notes"`
	// RevokedLater names the applications whose certificates the history lists as revoked, but the snapshot does not.
	RevokedLater []string `json:"revoked_later"`
}

// SettingChange is a setting that a recovery changes. Tokens in its values are masked.
type SettingChange struct {
	Key      string `json:"key"`
	Now      string `json:"now"`
	Restored string `json:"restored"`
}

// UploadPreparer is an Agent that restores the fleet's settings and history together with a snapshot.
type UploadPreparer interface {
	PrepareUpload(context.Context, Upload) (UploadEffects, error)
}

const (
	prepareUploadPath = "/v1/recover/upload"
	// maxHistory is several times the size of a history with the longest list of certificates.
	maxHistory = 1 << 20
)

// PrepareUpload sends an [Upload].
func (c *Client) PrepareUpload(ctx context.Context, u Upload) (*UploadEffects, error) {
	body, err := json.Marshal(u)
	if err != nil {
		return nil, err
	}
	resp, err := c.withoutTimeout().do(ctx, http.MethodPost, prepareUploadPath, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, failure(resp)
	}
	var effects UploadEffects
	if err := json.NewDecoder(resp.Body).Decode(&effects); err != nil {
		return nil, fmt.Errorf("cannot read the agent's response: %w", err)
	}
	return &effects, nil
}
