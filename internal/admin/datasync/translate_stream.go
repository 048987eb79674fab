package datasync

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"clusternode/internal/encoding/idmp"
)

// A primary replicates XADD and XTRIM in forms that only its replicas accept: an exact trim with LIMIT, and an
// idempotent entry with an explicit ID. They are rewritten here for an ordinary client.

// streamOptions are the arguments of XADD between the key and the fields, or those of XTRIM after the key.
type streamOptions struct {
	strategy, threshold string // "" for no trimming
	sign                string // "=", "~" or ""
	policy              string // "delref", "acked", or "" for KEEPREF
	producer, iid       []byte // IDMPAUTO has no iid
	id                  string
}

func readStreamOptions(in *commandReader) (o streamOptions, err error) {
	for in.left > 0 && o.id == "" && err == nil {
		var option string
		if option, err = in.keyword(); err != nil {
			break
		}
		switch option {
		case "nomkstream", "keepref":
		case "limit": // The source has made the threshold exact.
			err = in.discard(1)
		case "delref", "acked":
			o.policy = option
		case "maxlen", "minid":
			o.strategy = option
			if o.threshold, err = in.keyword(); o.threshold == "=" || o.threshold == "~" {
				o.sign = o.threshold
				o.threshold, err = in.keyword()
			}
		case "idmp", "idmpauto":
			if o.producer, err = in.word(nil); err == nil && option == "idmp" {
				o.iid, err = in.word(nil)
			}
		default:
			if option == "" || !strings.Contains("*+0123456789", option[:1]) {
				return o, unknownOption(option)
			}
			o.id = option
		}
	}
	return o, err
}

// trimArguments returns the options that trim the target's stream.
func (a *applier) trimArguments(o *streamOptions) ([]string, error) {
	switch {
	case o.strategy == "":
		return nil, nil
	case o.sign == "~":
		return nil, unreplayable{errors.New("it trims approximately")}
	case o.policy == "":
		return []string{o.strategy, o.threshold}, nil
	case !a.target.has("xdelex"):
		return nil, unreplayable{fmt.Errorf("the target does not have the option %s. The application itself will need that option", strings.ToUpper(o.policy))}
	case o.strategy == "minid" && o.sign == "=", // Redis has probably replaced "~".
		o.strategy == "maxlen" && o.policy == "acked": // The result depends on the sizes of the stream's nodes.
		a.host.Differs(inexactTrim, a.key)
	}
	return []string{o.strategy, o.threshold, o.policy}, nil
}

func (a *applier) xtrim(in *commandReader) error {
	o, err := readStreamOptions(in)
	if err != nil {
		return err
	}
	if o.strategy == "" || o.id != "" {
		return errMalformed
	}
	trim, err := a.trimArguments(&o)
	if err == nil {
		_, err = a.out.textCommand("xtrim", a.key, 0, trim...)
	}
	return err
}

func (a *applier) xadd(in *commandReader) error {
	o, err := readStreamOptions(in)
	switch {
	case err != nil:
		return err
	case o.id == "*" && o.producer != nil: // Redis replicates a duplicate like this. It has no effect.
		return in.discard(in.left)
	case o.id == "" || strings.Contains(o.id, "*"):
		return unreplayable{errors.New("it has no explicit ID")}
	}
	trim, err := a.trimArguments(&o)
	switch {
	case err != nil:
		return err
	case o.producer == nil:
	case a.target.has("xidmprecord"):
		return a.atomically(true, func() error { return a.idempotentXadd(in, &o, trim) })
	default:
		a.host.Differs(noIdempotency, a.key)
	}
	l, err := a.out.textCommand("xadd", a.key, in.left, append(trim, o.id)...)
	if err != nil {
		return err
	}
	return in.forward(l.encoder, in.left)
}

// idempotentXadd trims last, because XIDMPRECORD requires the entry to exist.
func (a *applier) idempotentXadd(in *commandReader, o *streamOptions, trim []string) error {
	count := in.left
	if err := a.setAside(in, count); err != nil {
		return err
	}
	l, err := a.out.textCommand("xadd", a.key, count, o.id)
	if err == nil {
		_, err = io.Copy(l.w, a.value.reader())
	}
	if err == nil {
		err = a.recordEntry(o, count)
	}
	if err == nil && trim != nil {
		_, err = a.out.textCommand("xtrim", a.key, 0, trim...)
	}
	return err
}

// recordEntry sends XIDMPRECORD for an entry whose fields and values are the count arguments in a.value.
func (a *applier) recordEntry(o *streamOptions, count int64) (err error) {
	if o.iid == nil {
		if a.value.size > maxWord {
			a.host.Differs(largeIdempotentEntry, a.key)
			return nil
		}
		in, fields := &commandReader{in: bufio.NewReader(a.value.reader()), left: count}, make([][]byte, count)
		for i := range fields {
			if fields[i], err = in.word(nil); err != nil {
				return err
			}
		}
		o.iid = idmp.Auto(fields)
	}
	_, err = a.out.textCommand("xidmprecord", a.key, 0, string(o.producer), string(o.iid), o.id)
	return err
}
