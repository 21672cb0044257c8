package main

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/multiformats/go-multiaddr"
)

// listen names the outer address, since the library believes an observed one only from four peers.
func listen(o options) libp2p.Option {
	if o.Outer == "" {
		return libp2p.ListenAddrStrings("/ip4/127.0.0.1/tcp/0")
	}
	outer := []multiaddr.Multiaddr{multiaddr.StringCast("/ip4/" + o.Outer + "/tcp/4001")}
	return libp2p.ChainOptions(
		libp2p.ListenAddrStrings("/ip4/0.0.0.0/tcp/4001"),
		libp2p.AddrsFactory(func([]multiaddr.Multiaddr) []multiaddr.Multiaddr { return outer }),
		libp2p.EnableHolePunching())
}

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
