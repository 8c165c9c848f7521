package founding

// A founding.json that 0.0.1 stored has the plan without Plan.Ballot, and its board still spreads the plan that way.

// WithoutBallot is the plan as such a file has it.
func (p Plan) WithoutBallot() Plan {
	p.Ballot = Ballot{}
	return p
}

// sameChoice reports whether p and q are one plan, though one of them may have lost its ballot.
func (p Plan) sameChoice(q Plan) bool {
	return p.Equal(q) || p.WithoutBallot().Equal(q) || p.Equal(q.WithoutBallot())
}
