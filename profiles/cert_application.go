package profiles

import (
	"math/big"
	"time"
)

// Sizes of serial numbers in bytes.
const (
	boardSerial       = 16
	applicationSerial = 18
)

// ForApplication reports whether a certificate with that serial number is an application's. No certificate of a board
// has such a number, so a list of them can shut out no board.
func ForApplication(serial *big.Int) bool { return serial.BitLen() == applicationSerial*8-1 }

func (r Request) serialSize() int {
	if r.Application {
		return applicationSerial
	}
	return boardSerial
}

func (r Request) client() bool { return r.Client || r.Application }

func (r Request) notAfter() time.Time {
	if r.Until.IsZero() {
		return notAfter()
	}
	return r.Until.UTC().Truncate(time.Second)
}
