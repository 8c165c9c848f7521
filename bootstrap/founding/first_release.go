package founding

// The first release does not know Plan.Ballot. It drops the field from a plan that it hears, and then stores and
// spreads the plan without it.

// WithoutBallot is the plan as the first release has it.
func (p Plan) WithoutBallot() Plan {
	p.Ballot = Ballot{}
	return p
}

// sameChoice reports whether p and q are one plan, though one of them may have lost its ballot.
func (p Plan) sameChoice(q Plan) bool {
	return p.Equal(q) || p.WithoutBallot().Equal(q) || p.Equal(q.WithoutBallot())
}
