package bootstrap

// NotVotingBoards returns the board's ID for each sentence of [NotVoting]; "" where no board is known.
func NotVotingBoards(s State) []string {
	var all []string
	for i, m := range s.Cluster.Members {
		if text, _ := missedVoter(s, &s.Cluster.Members[i]); text != "" && s.Unseen[m.ID].IsZero() {
			all = append(all, boardOf(s, m.ID))
		}
	}
	return all
}

// NotVoting describes each voter whose board is on but which raft does not hear. Only the leader knows.
func NotVoting(s State) []string {
	var all []string
	for i, m := range s.Cluster.Members {
		if text, _ := missedVoter(s, &s.Cluster.Members[i]); text != "" && s.Unseen[m.ID].IsZero() {
			all = append(all, text)
		}
	}
	return all
}
