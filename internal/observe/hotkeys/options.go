package hotkeys

import (
	"fmt"
	"math"
	"strings"
	"time"

	"clusternode/resp"
	"clusternode/slots"
)

// options are the arguments of HOTKEYS START.
type options struct {
	cpu, net bool
	count    int
	duration time.Duration // 0: until HOTKEYS STOP
	ratio    int64
	slots    *slots.Set // nil: all
}

func between(arg []byte, lo, hi int64) (int64, bool) {
	n, ok := resp.ParseInt(arg)
	return n, ok && lo <= n && n <= hi
}

// parseOptions reads the arguments after START. table is nil outside cluster mode. problem is an error reply.
func parseOptions(args [][]byte, table *slots.Table) (o options, problem string) {
	o = options{count: 10, ratio: 1}
	if args, problem = o.parseMetrics(args); problem != "" {
		return o, problem
	}
	for len(args) > 0 {
		if len(args) < 2 {
			return o, resp.ErrSyntax
		}
		name, value := strings.ToLower(string(args[0])), args[1]
		args = args[2:]
		switch name {
		case "count":
			n, ok := between(value, 1, 64)
			if !ok {
				return o, "ERR COUNT must be between 1 and 64"
			}
			o.count = int(n)
		case "duration":
			n, ok := between(value, 1, 1_000_000)
			if !ok {
				return o, "ERR DURATION must be between 1 and 1000000"
			}
			o.duration = time.Duration(n) * time.Second
		case "sample":
			n, ok := between(value, 1, math.MaxInt32)
			if !ok {
				return o, "ERR SAMPLE ratio must be positive"
			}
			o.ratio = n
		case "slots":
			if args, problem = o.parseSlots(value, args, table); problem != "" {
				return o, problem
			}
		default:
			return o, resp.ErrSyntax
		}
	}
	return o, ""
}

func (o *options) parseMetrics(args [][]byte) (rest [][]byte, problem string) {
	if len(args) < 2 || !strings.EqualFold(string(args[0]), "metrics") {
		return nil, "ERR METRICS parameter is required"
	}
	n, ok := between(args[1], 1, 2)
	if !ok {
		return nil, "ERR METRICS count must be > 0 and <= 2"
	}
	if args = args[2:]; int64(len(args)) < n {
		return nil, "ERR METRICS count does not match number of metric types provided"
	}
	metrics := map[string]*bool{"CPU": &o.cpu, "NET": &o.net}
	for _, arg := range args[:n] {
		name := strings.ToUpper(string(arg))
		switch on := metrics[name]; {
		case on == nil: // Redis skips it if the other one is valid
			return nil, "ERR METRICS no valid metrics passed. Supported: CPU|NET"
		case *on:
			return nil, "ERR METRICS " + name + " defined more than once!"
		default:
			*on = true
		}
	}
	return args[n:], ""
}

func (o *options) parseSlots(count []byte, args [][]byte, table *slots.Table) (rest [][]byte, problem string) {
	n, ok := between(count, 1, slots.Count)
	switch {
	case table == nil:
		return nil, "ERR SLOTS parameter cannot be used in non-cluster mode"
	case o.slots != nil:
		return nil, "ERR SLOTS parameter already specified"
	case !ok:
		return nil, "ERR SLOTS count must be between 1 and 16384"
	case int64(len(args)) < n:
		return nil, "ERR not enough slot numbers provided"
	}
	o.slots = new(slots.Set)
	for _, arg := range args[:n] {
		slot, ok := slots.ParseSlot(arg)
		switch {
		case !ok:
			return nil, "ERR Invalid or out of range slot"
		case !table.Mine(slot):
			return nil, fmt.Sprintf("ERR slot %d not handled by this node", slot)
		case o.slots.Has(slot):
			return nil, "ERR duplicate slot number"
		}
		o.slots.Add(slot)
	}
	return args[n:], ""
}
