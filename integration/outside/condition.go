package outside

import (
	"fmt"
	"slices"
	"strings"
)

// Condition judges what several boards say at about one time. nil: it is met; else the error tells what is missing.
type Condition func(views []Status) error

// All joins conditions; the first that is not met speaks.
func All(conditions ...Condition) Condition {
	return func(views []Status) error {
		for _, c := range conditions {
			if err := c(views); err != nil {
				return err
			}
		}
		return nil
	}
}

// Each wants the same of every board.
func Each(judge func(Status) error) Condition {
	return func(views []Status) error {
		for _, s := range views {
			if err := judge(s); err != nil {
				return err
			}
		}
		return nil
	}
}

// Settled is the end of a founding: one cluster with quorum on all boards, so many voters, all others standbys, and
// every board computes the same.
func Settled(voters, standbys int) Condition { return All(sameFounding, Whole(voters, standbys)) }

// Whole wants so many voters and standbys, and all boards to agree on who the members are.
func Whole(voters, standbys int) Condition {
	return func(views []Status) error {
		roles := map[string]int{}
		for _, s := range views {
			roles[s.Board.Role]++
			if s.Board.Role == "standby" && s.Board.State != "join/standby" {
				return fmt.Errorf("a standby in another state: %v", s)
			}
			if err := wholeMembers(s, voters); err != nil {
				return err
			}
		}
		if roles["voter"] != voters || roles["standby"] != standbys {
			return fmt.Errorf("roles %v, want %d voters and %d standbys", roles, voters, standbys)
		}
		return nil
	}
}

// sameFounding wants all boards to know a cluster with quorum, and the same of its founding.
func sameFounding(views []Status) error {
	for _, s := range views {
		first := views[0]
		switch {
		case !s.Cluster.Founded || s.ClusterID() == "" || !s.Quorum():
			return fmt.Errorf("no cluster with quorum yet on %v", s)
		case s.ClusterID() != first.ClusterID():
			return fmt.Errorf("two clusters: %v and %v", s, first)
		case deref(s.Cluster.InitialCluster) == "" ||
			deref(s.Cluster.InitialCluster) != deref(first.Cluster.InitialCluster):
			return fmt.Errorf("initial cluster %q on %s, %q on %s", deref(s.Cluster.InitialCluster), s.Board.Name,
				deref(first.Cluster.InitialCluster), first.Board.Name)
		case deref(s.Cluster.Token) == "" || deref(s.Cluster.Token) != deref(first.Cluster.Token):
			return fmt.Errorf("tokens differ: %v and %v", s, first)
		}
	}
	return nil
}

// wholeMembers wants exactly so many members, all of them started healthy voters with names of their own.
func wholeMembers(s Status, voters int) error {
	if len(s.Members) != voters {
		return fmt.Errorf("%s lists %d members, want %d", s.Board.Name, len(s.Members), voters)
	}
	names := map[string]bool{}
	for _, m := range s.Members {
		healthy := m.Healthy != nil && *m.Healthy
		if m.Learner || !m.Started || !healthy {
			return fmt.Errorf("%s lists %s: learner %v, started %v, healthy %v", s.Board.Name, m.Name, m.Learner,
				m.Started, healthy)
		}
		if m.Name == "" || names[m.Name] {
			return fmt.Errorf("%s lists two members named %q", s.Board.Name, m.Name)
		}
		names[m.Name] = true
	}
	return nil
}

// InState wants all boards in one row, with a sentence that says why.
func InState(row string) Condition {
	return Each(func(s Status) error {
		if s.Board.State != row || s.Board.Why == "" {
			return fmt.Errorf("want %s with a why: %v", row, s)
		}
		return nil
	})
}

// HoldsIn wants every board to hold in a row.
func HoldsIn(row string) Condition {
	return All(InState(row), Each(func(s Status) error {
		if !s.Board.Holding {
			return fmt.Errorf("want it to hold: %v", s)
		}
		return nil
	}))
}

// NothingFounded wants no board to know of a cluster.
func NothingFounded(views []Status) error {
	return Each(func(s Status) error {
		if s.Cluster.Founded || s.Cluster.ID != nil || s.Board.Role != "none" && s.Board.Role != "standby" {
			return fmt.Errorf("a cluster on %v", s)
		}
		return nil
	})(views)
}

// HasQuorum wants every board to know that its cluster has a quorum.
func HasQuorum(views []Status) error {
	return Each(func(s Status) error {
		if !s.Quorum() {
			return fmt.Errorf("no quorum: %v", s)
		}
		return nil
	})(views)
}

// SeesAlive wants every board to see so many boards of its fleet alive, itself included.
func SeesAlive(n int) Condition {
	return Each(func(s Status) error {
		if s.alive() != n {
			return fmt.Errorf("want %d boards alive: %v", n, s)
		}
		return nil
	})
}

// SeesVoters wants every board to have heard by gossip that so many boards run etcd as voters, itself included. That
// news can come later than the member list's.
func SeesVoters(n int) Condition {
	return Each(func(s Status) error {
		voters := 0
		for _, b := range s.Boards {
			if b.Alive && b.Role == "voter" && b.ClusterID != nil {
				voters++
			}
		}
		if voters != n {
			return fmt.Errorf("gossip shows %d voters, want %d: %v", voters, n, s)
		}
		return nil
	})
}

// InCluster wants the boards themselves to be of this cluster, whatever they see around them.
func InCluster(id string) Condition {
	return Each(func(s Status) error {
		if s.ClusterID() != id {
			return fmt.Errorf("want cluster %s: %v", id, s)
		}
		return nil
	})
}

// OneCluster wants every board that knows a cluster to know this one, and to see no other one around it.
func OneCluster(id string) Condition {
	return Each(func(s Status) error {
		if got := s.ClusterID(); got != "" && got != id {
			return fmt.Errorf("cluster %s appeared beside %s on %v", got, id, s)
		}
		for _, b := range s.Boards {
			if got := deref(b.ClusterID); got != "" && got != id {
				return fmt.Errorf("%s sees cluster %s beside %s on %s", s.Board.Name, got, id, b.Name)
			}
		}
		return nil
	})
}

// LeaderIs wants every board to name this one as the leader.
func LeaderIs(name string) Condition {
	return Each(func(s Status) error {
		if s.Leader() != name {
			return fmt.Errorf("%s leads, want %s: %v", s.Leader(), name, s)
		}
		return nil
	})
}

// AddressIs wants every board to say that it is at this address.
func AddressIs(address string) Condition {
	return Each(func(s Status) error {
		if got := s.Address(); got != address {
			return fmt.Errorf("%s says that it is at %q, want %s", s.Board.Name, got, address)
		}
		return nil
	})
}

// Says wants every board to say all of these, somewhere.
func Says(words ...string) Condition {
	return Each(func(s Status) error {
		for _, word := range words {
			if !strings.Contains(s.Words(), word) {
				return fmt.Errorf("want a board that says %q: %v: it says %q", word, s, s.Words())
			}
		}
		return nil
	})
}

// SaysNothingOf wants no board to say any of these.
func SaysNothingOf(words ...string) Condition {
	return Each(func(s Status) error {
		for _, word := range words {
			if strings.Contains(s.Words(), word) {
				return fmt.Errorf("want a board that does not say %q: %v: it says %q", word, s, s.Words())
			}
		}
		return nil
	})
}

// WhySays wants the reason that each board gives to contain a text.
func WhySays(text string) Condition {
	return Each(func(s Status) error {
		if !strings.Contains(s.Board.Why, text) {
			return fmt.Errorf("want a board that says %q: %v", text, s)
		}
		return nil
	})
}

// MayFail wants every board to know that so many more voters may fail before writes stop, and who is down already.
func MayFail(n int, down ...string) Condition {
	return Each(func(s Status) error {
		if got := s.Margin.MayFail; got == nil || *got != n || !slices.Equal(s.Margin.Down, down) {
			return fmt.Errorf("want it to know that %d more may fail while %q are down, it says %q, down %q: %v", n,
				down, s.Margin.Text, s.Margin.Down, s)
		}
		return nil
	})
}

// Foretells wants every board to say when something will happen by itself that these words tell.
func Foretells(words string) Condition {
	return Each(func(s Status) error {
		for _, step := range s.Next {
			if step.At != nil && strings.Contains(step.What, words) {
				return nil
			}
		}
		return fmt.Errorf("want a board that foretells %q: %v: it foretells %v", words, s, s.Next)
	})
}

// WaitsFor wants every board to name this one among those that it waits for.
func WaitsFor(name string) Condition {
	return Each(func(s Status) error {
		if !strings.Contains(strings.Join(s.Board.WaitsFor, " "), name) {
			return fmt.Errorf("want it to wait for %s, it waits for %q: %v", name, s.Board.WaitsFor, s)
		}
		return nil
	})
}

// SecretIs wants all boards to be in this phase of a change of the secret, by one name of it, and to wait for nobody.
func SecretIs(phase string) Condition {
	return func(views []Status) error {
		for _, s := range views {
			if s.Fleet == nil || s.Fleet.Secret.Phase != phase || len(s.Fleet.Secret.WaitsFor) > 0 ||
				s.Fleet.Secret.Name != views[0].Fleet.Secret.Name {
				return fmt.Errorf("the secret on %s: %+v; want all boards in %q", s.Board.Name, s.Fleet, phase)
			}
		}
		return nil
	}
}
