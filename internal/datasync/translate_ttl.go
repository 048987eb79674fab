package datasync

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// setExpiry is what the options of SET or MSETEX do to the TTL.
type setExpiry struct {
	keep bool
	at   int64 // for the target; 0 for none
}

func (a *applier) readSetOptions(in *commandReader) (e setExpiry, err error) {
	for in.left > 0 && err == nil {
		var option string
		if option, err = in.keyword(); err != nil {
			break
		}
		switch option {
		case "nx", "xx", "get":
		case "ifeq", "ifne", "ifdeq", "ifdne":
			err = discardOperand(in)
		case "keepttl":
			e.keep = true
		case "pxat", "exat":
			e.at, err = readExpiry(in, option == "exat", a.target.expiry)
		case "ex", "px":
			err = errRelativeTTL
		default:
			err = unknownOption(option)
		}
	}
	return e, err
}

// discardOperand skips what SET compares the value with. Redis 8.8 and Valkey omit an operand that
// spells GET, so there may be none, and a KEEPTTL in its place may be the option.
func discardOperand(in *commandReader) error {
	if in.left == 0 {
		return nil
	}
	size, err := in.size()
	if err != nil {
		return err
	}
	if size != int64(len("keepttl")) {
		return in.body(io.Discard, size)
	}
	var operand strings.Builder
	if err := in.body(&operand, size); err != nil {
		return err
	}
	if strings.EqualFold(operand.String(), "keepttl") {
		return errors.New("KEEPTTL follows a comparison, and the stream does not show whether it is the operand or the option")
	}
	return nil
}

func unknownOption(option string) error {
	return fmt.Errorf("unknown option %q", shown([]byte(option)))
}

// readExpiry reads an absolute time and converts it for the target.
func readExpiry(in *commandReader, seconds bool, convert func(int64) (int64, error)) (int64, error) {
	at, err := in.number()
	if err != nil {
		return 0, err
	}
	if seconds {
		at *= 1000 // The source has checked the range.
	}
	return convert(at)
}

// sendSet sends SET for a.key. value writes the value.
func (a *applier) sendSet(e setExpiry, value func(encoder) error) error {
	args := int64(1)
	switch {
	case e.keep:
		args = 2
	case e.at != 0:
		args = 3
	}
	l, err := a.out.keyCommand("set", a.key, args)
	if err == nil {
		err = value(l.encoder)
	}
	switch {
	case err != nil:
	case e.keep:
		l.text("KEEPTTL")
	case e.at != 0:
		l.text("PXAT")
		l.number(e.at)
	}
	return err
}

func (a *applier) set(in *commandReader) error {
	if err := in.value(&a.value); err != nil {
		return err
	}
	e, err := a.readSetOptions(in)
	if err != nil {
		return err
	}
	return a.sendSet(e, func(to encoder) error { return to.blob(&a.value) })
}

// setPairs sends SET for each of the remaining pairs of a key and a value.
func (a *applier) setPairs(in *commandReader, e setExpiry) (err error) {
	for in.left > 0 && err == nil {
		if a.key, err = in.word(a.key); err == nil {
			err = a.sendSet(e, func(to encoder) error { return in.forward(to, 1) })
		}
	}
	return err
}

// msetex sets the pairs aside, because the options follow them.
func (a *applier) msetex(in *commandReader) error {
	n, err := in.number()
	if err != nil {
		return err
	}
	if n < 1 || n > in.left/2 {
		return errMalformed
	}
	a.value.reset()
	pairs := encoder{bufio.NewWriter(&a.value)}
	if err := in.forward(pairs, 2*n); err != nil {
		return err
	}
	if err := pairs.w.Flush(); err != nil {
		return err
	}
	e, err := a.readSetOptions(in)
	if err != nil {
		return err
	}
	return a.setPairs(&commandReader{in: bufio.NewReader(a.value.reader()), left: 2 * n}, e)
}

func (a *applier) restoreCommand(in *commandReader) error {
	at, err := in.number()
	if err == nil {
		err = in.value(&a.value)
	}
	meta, absolute := keyMetadata{expires: at != 0, expireAt: at, idle: -1, freq: -1}, false
	for in.left > 0 && err == nil {
		var option string
		if option, err = in.keyword(); err != nil {
			break
		}
		switch option {
		case "replace":
		case "absttl":
			absolute = true
		case "idletime":
			meta.idle, err = in.number()
		case "freq":
			meta.freq, err = in.number()
		default:
			err = unknownOption(option)
		}
	}
	switch {
	case err != nil:
		return err
	case meta.expires && !absolute:
		return errRelativeTTL
	}
	return a.restore(a.key, meta)
}

func (a *applier) pexpireat(in *commandReader) error {
	at, err := readExpiry(in, false, a.target.expiry)
	if err != nil {
		return err
	}
	return a.expire(a.key, at)
}

// hpexpireat keeps the condition, which may have held for only some of the fields.
func (a *applier) hpexpireat(in *commandReader) error {
	at, err := readExpiry(in, false, a.target.fieldExpiry)
	if err != nil {
		return err
	}
	l, err := a.out.keyCommand("hpexpireat", a.key, 1+in.left)
	if err != nil {
		return err
	}
	l.number(at)
	return in.forward(l.encoder, in.left)
}

// hsetex puts the options before the fields. Redis also accepts them after the fields, but Valkey does not.
func (a *applier) hsetex(in *commandReader) error {
	var e setExpiry
	var pairs int64
	a.value.reset()
	fields := encoder{bufio.NewWriter(&a.value)}
	for in.left > 0 {
		option, err := in.keyword()
		if err != nil {
			return err
		}
		switch option {
		case "nx", "xx", "fnx", "fxx":
		case "keepttl":
			e.keep = true
		case "pxat", "exat":
			e.at, err = readExpiry(in, option == "exat", a.target.fieldExpiry)
		case "ex", "px":
			err = errRelativeTTL
		case "fields":
			if pairs != 0 {
				return errMalformed
			}
			if pairs, err = in.number(); err != nil {
				return err
			}
			if pairs < 1 || pairs > in.left/2 {
				return errMalformed
			}
			err = in.forward(fields, 2*pairs)
		default:
			err = unknownOption(option)
		}
		if err != nil {
			return err
		}
	}
	if err := fields.w.Flush(); err != nil {
		return err
	}
	var options []string
	switch {
	case e.keep:
		options = []string{"KEEPTTL"}
	case e.at != 0:
		options = []string{"PXAT", strconv.FormatInt(e.at, 10)}
	}
	l, err := a.out.keyCommand("hsetex", a.key, int64(len(options))+2+2*pairs)
	if err != nil {
		return err
	}
	for _, option := range options {
		l.text(option)
	}
	l.text("FIELDS")
	l.number(pairs)
	_, err = io.Copy(l.w, a.value.reader())
	return err
}
