package discovery

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// ReadNetwork asks the kernel by netlink for links, addresses and default routes of
// the main table.
func ReadNetwork() (Network, error) {
	var v Network
	links, err := netlink.LinkList()
	if err != nil {
		return Network{}, fmt.Errorf("cannot list this board's network links: %w", err)
	}
	for _, l := range links {
		a := l.Attrs()
		v.Links = append(v.Links, Link{
			Index: a.Index, Name: a.Name, Loopback: a.Flags&net.FlagLoopback != 0, Kind: l.Type(),
			Master: a.MasterIndex,
			Up: a.Flags&net.FlagUp != 0 && a.OperState != netlink.OperDown &&
				a.OperState != netlink.OperLowerLayerDown && a.OperState != netlink.OperNotPresent,
		})
	}
	addrs, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return Network{}, fmt.Errorf("cannot list this board's IP addresses: %w", err)
	}
	for _, a := range addrs {
		if addr, ok := viewAddr(a); ok {
			v.Addrs = append(v.Addrs, addr)
		}
	}
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		routes, err := netlink.RouteListFiltered(family, &netlink.Route{Table: unix.RT_TABLE_MAIN},
			netlink.RT_FILTER_TABLE)
		if err != nil {
			return Network{}, fmt.Errorf("cannot list this board's network routes: %w", err)
		}
		for _, r := range routes {
			if route, ok := defaultRoute(r, family == netlink.FAMILY_V6); ok {
				v.Defaults = append(v.Defaults, route)
			}
		}
	}
	return v, nil
}

func viewAddr(a netlink.Addr) (Addr, bool) {
	if a.IPNet == nil {
		return Addr{}, false
	}
	ip, ok := netip.AddrFromSlice(a.IP)
	if !ok {
		return Addr{}, false
	}
	ip = ip.Unmap()
	bits, _ := a.Mask.Size()
	six := ip.Is6()
	// IFA_F_SECONDARY and IFA_F_TEMPORARY are one bit (linux/if_addr.h); the family tells which is meant.
	return Addr{
		Link: a.LinkIndex, Prefix: netip.PrefixFrom(ip, bits),
		Secondary:  !six && a.Flags&unix.IFA_F_SECONDARY != 0,
		Temporary:  six && a.Flags&unix.IFA_F_TEMPORARY != 0,
		Expires:    a.Flags&unix.IFA_F_PERMANENT == 0,
		Deprecated: a.Flags&unix.IFA_F_DEPRECATED != 0,
		Duplicate:  a.Flags&unix.IFA_F_DADFAILED != 0,
		Tentative: a.Flags&unix.IFA_F_DADFAILED != 0 ||
			(a.Flags&unix.IFA_F_TENTATIVE != 0 && a.Flags&unix.IFA_F_OPTIMISTIC == 0),
	}, true
}

func defaultRoute(r netlink.Route, six bool) (Route, bool) {
	if r.Dst != nil {
		if ones, _ := r.Dst.Mask.Size(); ones != 0 || !r.Dst.IP.IsUnspecified() {
			return Route{}, false
		}
	}
	if r.Type != unix.RTN_UNICAST || r.Flags&(unix.RTNH_F_DEAD|unix.RTNH_F_LINKDOWN) != 0 {
		return Route{}, false
	}
	out := Route{Link: r.LinkIndex, Metric: r.Priority, V6: six}
	if len(r.MultiPath) > 0 {
		out.Link, r.Gw = r.MultiPath[0].LinkIndex, r.MultiPath[0].Gw
	}
	if gateway, ok := netip.AddrFromSlice(r.Gw); ok {
		out.Gateway = gateway.Unmap()
	}
	if src, ok := netip.AddrFromSlice(r.Src); ok {
		out.Source = src.Unmap()
	}
	return out, true
}

// subscribe pokes events at each change of links, addresses or routes. Call unsubscribe after ctx has ended.
func subscribe(ctx context.Context, events chan<- struct{}) (unsubscribe func(), err error) {
	socket, err := nl.Subscribe(unix.NETLINK_ROUTE, unix.RTNLGRP_LINK,
		unix.RTNLGRP_IPV4_IFADDR, unix.RTNLGRP_IPV6_IFADDR, unix.RTNLGRP_IPV4_ROUTE, unix.RTNLGRP_IPV6_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("cannot subscribe to address changes by netlink: %w", err)
	}
	received := make(chan struct{})
	go func() {
		defer close(received)
		receiveEvents(ctx, socket, events)
	}()
	return func() {
		socket.Close()
		<-received
	}, nil
}

func receiveEvents(ctx context.Context, socket *nl.NetlinkSocket, events chan<- struct{}) {
	for {
		_, _, err := socket.Receive()
		if ctx.Err() != nil {
			return
		}
		// An overrun (ENOBUFS) means that notices were lost: all the more reason to look.
		poke(events)
		if err != nil && !sleep(ctx, quietTime) {
			return
		}
	}
}

// HopTo asks the kernel for the route from one of this machine's addresses to another address. That takes policy rules
// into account, which is how VPNs override the main table.
func HopTo(from, to netip.Addr) Hop {
	routes, err := netlink.RouteGetWithOptions(to.AsSlice(), &netlink.RouteGetOptions{SrcAddr: from.AsSlice()})
	if err != nil || len(routes) == 0 {
		return Hop{}
	}
	link, err := net.InterfaceByIndex(routes[0].LinkIndex)
	if err != nil {
		return Hop{}
	}
	router, _ := netip.AddrFromSlice(routes[0].Gw)
	return Hop{link.Name, router.Unmap()}
}
