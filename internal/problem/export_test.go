package problem

// Remedies returns every remedy of the catalogue, without values, by the code or ID of its entry.
func Remedies() map[string]Remedy {
	all := map[string]Remedy{}
	for _, c := range causes {
		all["cause "+c.Code] = c.Remedy()
	}
	for _, k := range kinds {
		all[string(k.Class)+" "+k.ID] = k.Found("a fault").Remedy
	}
	return all
}
