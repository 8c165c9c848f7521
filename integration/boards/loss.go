package boards

import "strings"

import "fmt"

// LosePackets makes the board's switch port drop these percentages of the packets to and from it, at random. Zeros mend
// the link. It uses nftables, because not every kernel has netem.
func (b *Board) LosePackets(in, out int) {
	b.lab.t.Helper()
	var rules strings.Builder
	rules.WriteString(fmt.Sprintf("table bridge loss%[1]d\ndelete table bridge loss%[1]d\ntable bridge loss%[1]d {\n"+
		"chain cable {\ntype filter hook forward priority 0; policy accept;\n", b.Index))
	for side, percent := range map[string]int{"oifname": in, "iifname": out} {
		if percent > 0 {
			rules.WriteString(fmt.Sprintf("%s p%d numgen random mod 100 < %d drop\n", side, b.Index, percent))
		}
	}
	if _, err := command(rules.String()+"}\n}\n", "ip", "netns", "exec", b.lab.hub(), "nft", "-f", "-"); err != nil {
		b.lab.t.Fatal(err)
	}
}
