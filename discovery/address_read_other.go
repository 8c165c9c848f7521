//go:build !linux

package discovery

import (
	"context"
	"errors"
	"net/netip"
)

// ReadNetwork needs Linux.
func ReadNetwork() (Network, error) { return Network{}, errors.ErrUnsupported }

func subscribe(context.Context, chan<- struct{}) (func(), error) { return nil, errors.ErrUnsupported }

// HopTo needs Linux.
func HopTo(_, _ netip.Addr) Hop { return Hop{} }
