package datasync

import (
	"bufio"
	"errors"
	"fmt"
	"io"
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
		return unreplayable{errors.New("the stream does not show whether KEEPTTL is the operand of a comparison or the option")}
	}
	return nil
}

func unknownOption(option string) error {
	return unreplayable{fmt.Errorf("its option %q is unknown. The application itself may need that option", shown([]byte(option)))}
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
		a.noteExpiry(a.key, KeyTTL)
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
	if err := a.setAside(in, 2*n); err != nil {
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
	meta, absolute := keyMetadata{idle: -1, freq: -1}, false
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
	case at != 0 && !absolute:
		return errRelativeTTL
	case at != 0:
		if meta.expireAt, err = a.target.expiry(at); err != nil {
			return err
		}
	}
	return a.restore(meta)
}

func (a *applier) pexpireat(in *commandReader) error {
	at, err := readExpiry(in, false, a.target.expiry)
	if err == nil {
		err = skipOptions(in, "nx", "xx", "gt", "lt")
	}
	if err != nil {
		return err
	}
	return a.expire(at)
}
