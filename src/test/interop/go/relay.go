package main

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
)

// relay starts the service at once. The library's option would wait for a public address.
func (p *program) relay() error {
	var err error
	switch p.options.Relay {
	case "service":
		_, err = relay.New(p.host, relay.WithInfiniteLimits())
	case "limited":
		_, err = relay.New(p.host)
	}
	return err
}

// reserve asks a relay for a reservation. The library checks its date and its voucher.
func (p *program) reserve(ctx context.Context, address string) error {
	target, err := peer.AddrInfoFromString(address)
	if err != nil {
		return err
	}
	granted, err := client.Reserve(ctx, p.host, *target)
	if err == nil && granted.Voucher == nil {
		return errors.New("the reservation has no voucher")
	}
	return err
}
