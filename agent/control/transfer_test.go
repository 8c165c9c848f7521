package control

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// poorLink is a slow link to a board. It breaks for the time of one gap whenever it has carried some bytes of a file.
type poorLink struct {
	board  *Transfers
	client *Client
	routes Server
	next   http.RoundTripper
	every  int // bytes between two gaps; 0: it never breaks
	gap    time.Duration
	onGap  func()

	mu        sync.Mutex
	carried   int
	downUntil time.Time
	notes     int
}

func newPoorLink(t *testing.T, every int, gap time.Duration) *poorLink {
	dir := t.TempDir()
	l := &poorLink{every: every, gap: gap, onGap: func() {},
		board: &Transfers{Stage: func(int64) (string, error) { return dir, nil }}}
	l.routes.HandleTransfers(l.board)
	l.next = httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		l.routes.Handler().ServeHTTP(w, r) // a test may have added routes
	})).Client().Transport
	l.client = NewLoginClient(l, func(string) { l.notes++ })
	t.Cleanup(func() {
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("left on the board's disk: %v", left)
		}
	})
	return l
}

func (l *poorLink) LogIn(context.Context) error { return nil }
func (l *poorLink) Target() Whereabouts         { return Whereabouts{ID: "a"} }

func (l *poorLink) RoundTrip(req *http.Request) (*http.Response, error) {
	l.mu.Lock()
	down := time.Now().Before(l.downUntil)
	l.mu.Unlock()
	switch {
	case down:
		return nil, ErrNoAgent
	case Repeatable(req):
		return nil, errors.New("any board could get this request")
	case req.Method == http.MethodPut && req.Body != nil:
		req.Body = poorBody{req.Body, l}
	}
	resp, err := l.next.RoundTrip(req)
	if err == nil && resp.StatusCode == http.StatusPartialContent {
		resp.Body = poorBody{resp.Body, l}
	}
	return resp, err
}

type poorBody struct {
	io.ReadCloser
	link *poorLink
}

// Read takes 20 s for each kilobyte, so that the copying between two gaps takes longer than gapPatience.
func (b poorBody) Read(p []byte) (int, error) {
	time.Sleep(20 * time.Second)
	n, err := b.ReadCloser.Read(p[:min(len(p), 1000)])
	l := b.link
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.carried
	if l.carried += n; l.every > 0 && l.carried/l.every > before/l.every {
		l.downUntil = time.Now().Add(l.gap)
		l.onGap()
		return 0, ErrLost
	}
	return n, err
}

// offeredFile is a file on the board's disk.
type offeredFile struct {
	*bytes.Reader
	closed, unreadable atomic.Bool
}

func (f *offeredFile) Read(p []byte) (int, error) {
	if f.unreadable.Load() {
		return 0, errors.New("input/output error")
	}
	return f.Reader.Read(p)
}

func (f *offeredFile) Close() error {
	f.closed.Store(true)
	return nil
}

func (l *poorLink) offer(t *testing.T, content []byte) (*offeredFile, Transfer) {
	file := &offeredFile{Reader: bytes.NewReader(content)}
	offered, err := l.board.Offer(file)
	if err != nil {
		t.Fatal(err)
	}
	return file, offered
}

func (l *poorLink) restartAgent() {
	l.board.mu.Lock()
	defer l.board.mu.Unlock()
	clear(l.board.files)
}

func noise(size int) []byte {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	return content
}

func TestTransfersResume(t *testing.T) {
	const size, every = 100_000, 20_000
	directions := map[string]func(*testing.T, *poorLink, []byte) ([]byte, error){
		"download": func(t *testing.T, l *poorLink, content []byte) ([]byte, error) {
			_, offered := l.offer(t, content)
			var got bytes.Buffer
			err := l.client.Fetch(t.Context(), offered, &got)
			return got.Bytes(), err
		},
		"upload": func(t *testing.T, l *poorLink, content []byte) ([]byte, error) {
			id, err := l.client.Upload(t.Context(), bytes.NewReader(content), int64(len(content)))
			if err != nil {
				return nil, err
			}
			file, err := l.board.Open(id)
			if err != nil {
				return nil, err
			}
			defer file.Close()
			l.client.Send(t.Context(), ReleaseTransfer, id)
			return io.ReadAll(file)
		},
	}
	for name, c := range map[string]struct {
		size  int
		gap   time.Duration
		onGap func(l *poorLink, content []byte)
		fails string
	}{
		"an empty file":       {},
		"many long gaps":      {size: size, gap: gapPatience - time.Minute},
		"a gap without end":   {size: size, gap: time.Hour, fails: "gave up after 5m without a connection"},
		"the agent restarts":  {size: size, onGap: func(l *poorLink, _ []byte) { l.restartAgent() }, fails: "no longer has the file"},
		"the content changes": {size: size, onGap: func(_ *poorLink, content []byte) { content[size-1] = 1 }, fails: "checksum"},
	} {
		for direction, transfer := range directions {
			t.Run(name+"/"+direction, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l, content := newPoorLink(t, every, c.gap), noise(c.size)
					if c.onGap != nil {
						l.onGap = func() { c.onGap(l, content) }
					}
					got, err := transfer(t, l, content)
					if c.fails != "" {
						if err == nil || !strings.Contains(err.Error(), c.fails) {
							t.Errorf("got %v, want %q", err, c.fails)
						}
						return
					}
					if err != nil || !bytes.Equal(got, content) {
						t.Fatalf("got %d of %d bytes: %v", len(got), len(content), err)
					}
					if gaps := l.carried / every; l.carried > c.size+c.size/10 || l.notes != gaps {
						t.Errorf("the link carried %d bytes, and %d of %d gaps were reported", l.carried, l.notes, gaps)
					}
					if len(l.board.files) > 0 {
						t.Error("the board still holds the file")
					}
				})
			})
		}
	}
}

func TestBoardClosesAFileThatNobodyFetches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, _ := newPoorLink(t, 0, 0).offer(t, noise(10))
		if time.Sleep(gapPatience + time.Minute); file.closed.Load() {
			t.Error("the file was closed while its client might still return")
		}
		if time.Sleep(transferLife); !file.closed.Load() {
			t.Error("the file is still open")
		}
	})
}

func TestDownloadReportsTheBoardsDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newPoorLink(t, 1000, 0)
		file, offered := l.offer(t, noise(100_000))
		l.onGap = func() { file.unreadable.Store(true) }
		l.next = cutIsLost{l.next}
		if err := l.client.Fetch(t.Context(), offered, io.Discard); err == nil || !strings.Contains(err.Error(), "input/output error") {
			t.Errorf("got %v", err)
		}
	})
}

// cutIsLost reports a response that ends early as a lost connection, as a laptop's transport does.
type cutIsLost struct{ http.RoundTripper }

func (c cutIsLost) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := c.RoundTripper.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, ErrLost
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

func TestUploadAcceptsOnlyItsOwnBytesInOrder(t *testing.T) {
	type write struct {
		offset int64
		text   string
	}
	for name, c := range map[string]struct {
		writes []write
		whole  bool
	}{
		"in order":                        {[]write{{0, "abc"}, {3, "def"}}, true},
		"a dead connection delivers more": {[]write{{0, "ab"}, {2, "cd"}, {2, "c"}, {3, "def"}, {4, "e"}}, true},
		"cut off":                         {[]write{{0, "abc"}}, false},
		"with a hole":                     {[]write{{0, "ab"}, {3, "def"}}, false},
		"before the start":                {[]write{{-1, "_abcdef"}}, false},
		"longer than announced":           {[]write{{0, "abcdefg"}}, false},
		"other bytes":                     {[]write{{0, "abcdeX"}, {5, "f"}}, false},
	} {
		board := &Transfers{Stage: func(int64) (string, error) { return t.TempDir(), nil }}
		upload, _ := describeTransfer("a", strings.NewReader("abcdef"))
		if err := board.expect(upload); err != nil {
			t.Fatal(err)
		}
		for _, w := range c.writes {
			_, _ = board.files["a"].WriteAt([]byte(w.text), w.offset)
		}
		file, err := board.Open("a")
		if (err == nil) != c.whole {
			t.Errorf("%s: %v", name, err)
		} else if c.whole {
			if got, _ := io.ReadAll(file); string(got) != "abcdef" {
				t.Errorf("%s: the board has %q", name, got)
			}
			file.Close()
		}
		board.Release("a")
	}
}

func TestUploadWithoutRoomIsRefusedBeforeItsFirstByte(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newPoorLink(t, 0, 0)
		l.board.Stage = func(int64) (string, error) { return "", errors.New("not enough disk space") }
		_, err := l.client.Upload(context.Background(), strings.NewReader("abc"), 3)
		if err == nil || !strings.Contains(err.Error(), "not enough disk space") || l.carried > 0 {
			t.Errorf("got %v after %d bytes", err, l.carried)
		}
	})
}
