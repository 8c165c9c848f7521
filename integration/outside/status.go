package outside

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// Status is `agent status -o json` as an outside program would declare it. A pointer is nil where the agent says
// null, i.e. does not know.
type Status struct {
	Health Health `json:"health"`
	Board  struct {
		ID       string   `json:"id"`
		Name     string   `json:"name"`
		Address  *string  `json:"address"`
		Life     string   `json:"life"`
		Role     string   `json:"role"`
		State    string   `json:"state"`
		Why      string   `json:"why"`
		WaitsFor []string `json:"waits_for"`
		Hint     string   `json:"hint"`
		Holding  bool     `json:"holding"`
		Warnings []string `json:"warnings"`
		Version  string   `json:"version"`

		Cause          string     `json:"cause"`
		Steps          []Step     `json:"steps"`
		WarningDetails []Warning  `json:"warning_details"`
		WarningIDs     []string   `json:"warning_ids"`
		Since          time.Time  `json:"since"`
		AgentSince     time.Time  `json:"agent_since"`
		RestartAsked   *time.Time `json:"restart_asked"`
		Disk           *struct {
			P99 float64 `json:"fsync_p99_ms"`
		} `json:"disk"`
	} `json:"board"`
	Fleet *struct {
		Cluster        string `json:"cluster"`
		BoardsExpected int    `json:"boards_expected"`
		BoardsAlive    int    `json:"boards_alive"`
		FoundingQuorum int    `json:"founding_quorum"`
		Heartbeat      *int64 `json:"heartbeat_ms"`
		Election       *int64 `json:"election_ms"`
		Secret         struct {
			Name     string   `json:"name"`
			Phase    string   `json:"phase"`
			WaitsFor []string `json:"waits_for"`

			Expulsions []string `json:"expulsions"`
		} `json:"secret"`
	} `json:"fleet"`
	Cluster struct {
		Founded        bool    `json:"founded"`
		Generation     *uint64 `json:"generation"`
		ID             *string `json:"id"`
		Token          *string `json:"token"`
		InitialCluster *string `json:"initial_cluster"`
		Quorum         *bool   `json:"quorum"`
		Leader         *string `json:"leader"`
	} `json:"cluster"`
	Margin struct {
		Text    string   `json:"text"`
		MayFail *int     `json:"may_fail"`
		Down    []string `json:"down"`
	} `json:"margin"`
	Outage *struct {
		Text string `json:"text"`
	} `json:"outage"`
	Next []struct {
		What string     `json:"what"`
		At   *time.Time `json:"at"`
	} `json:"next"`
	PostgreSQL *struct {
		Primary     *string  `json:"primary"`
		Synchronous []string `json:"synchronous"`
		Streaming   []string `json:"streaming"`
	} `json:"postgresql"`
	Members []Member `json:"members"`
	Boards  []struct {
		ID        string  `json:"id"`
		Name      string  `json:"name"`
		Alive     bool    `json:"alive"`
		Left      bool    `json:"left"`
		Standing  string  `json:"standing"`
		Role      string  `json:"role"` // "" where it is not known
		ClusterID *string `json:"cluster_id"`
		Version   string  `json:"version"`

		Model      string `json:"model"`
		HardwareID string `json:"hardware_id"`
	} `json:"boards"`
	Capacity *struct {
		Board  string `json:"board"`
		Memory int64  `json:"memory"`
	} `json:"capacity"`
	Backup *struct {
		Revision int64    `json:"revision"`
		Boards   []string `json:"boards"`
	} `json:"backup"`
	BackupAge *struct {
		Exported bool `json:"exported"`
		Copy     struct {
			Board string `json:"board"`
			Age   *int64 `json:"age_seconds"`
		} `json:"copy"`
	} `json:"backup_age"`
	LostWrites []LostWrites `json:"lost_writes"`
	Rollout    Rollout      `json:"rollout"`
}

// LostWrites is an open report of writes that the cluster lacks.
type LostWrites struct {
	Name, Archive             string
	Keys                      int
	Salvage, Restore, Dismiss string
}

// Rollout is part of the status, and the document of `agent rollout -o json`.
type Rollout struct {
	State, Kind, Holder string
	Text, Hint, Cause   string
	Steps               []Step
	Applied             int64
	Informed            bool
	Failures            []string
	Boards              []struct{ Name, Step string }
	Probation           struct{ Version string }
	Newest              struct {
		Number int64
		State  string
	}
}

// StepOf returns the step of the board with this name, or "" if it is not listed.
func (r Rollout) StepOf(name string) string {
	for _, b := range r.Boards {
		if b.Name == name {
			return b.Step
		}
	}
	return ""
}

type Member struct {
	ID       string   `json:"id"`
	Name     string   `json:"name"`
	PeerURLs []string `json:"peer_urls"`
	Learner  bool     `json:"learner"`
	Started  bool     `json:"started"`
	Healthy  *bool    `json:"healthy"`
}

// Parse reads a text that is one JSON document and nothing else.
func Parse(text string) (Status, error) {
	var s Status
	decoder := json.NewDecoder(strings.NewReader(text))
	if err := decoder.Decode(&s); err != nil {
		return s, fmt.Errorf("status is no JSON: %w: %q", err, text)
	}
	if decoder.More() {
		return s, fmt.Errorf("status is more than one JSON document: %q", text)
	}
	return s, nil
}

// alive is -1 on a board without a profile.
func (s Status) alive() int {
	if s.Fleet == nil {
		return -1
	}
	return s.Fleet.BoardsAlive
}

// Quorum says whether the board knows that its cluster has a quorum.
func (s Status) Quorum() bool { return s.Cluster.Quorum != nil && *s.Cluster.Quorum }

// ClusterID is "" while the board knows no cluster.
func (s Status) ClusterID() string { return deref(s.Cluster.ID) }

// Leader is the name of the board whose member leads, "" while none is known.
func (s Status) Leader() string { return deref(s.Cluster.Leader) }

// Address is where the board says that it is, "" while it knows none.
func (s Status) Address() string { return deref(s.Board.Address) }

// Words is all that a board says of how it is, in one text.
func (s Status) Words() string {
	b := s.Board
	return strings.Join(append([]string{b.Why, b.Hint, strings.Join(b.WaitsFor, ", ")}, b.Warnings...), "\n")
}

func (s Status) String() string {
	return fmt.Sprintf("%s: role %s, state %s, alive %d, founded %v, cluster %q, quorum %v: %s",
		s.Board.Name, s.Board.Role, s.Board.State, s.alive(), s.Cluster.Founded, s.ClusterID(), s.Quorum(), s.Board.Why)
}

func deref(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
