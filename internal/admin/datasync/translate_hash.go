package datasync

import (
	"errors"
	"io"
	"slices"
	"strconv"
)

// Redis accepts the options of hash field commands after the fields, and replicates them there. Valkey accepts them
// only before the fields, so they are moved.

// readFields sets aside the list that follows FIELDS, and returns its count. Each field has width arguments.
func (a *applier) readFields(in *commandReader, width int64) (int64, error) {
	count, err := in.number()
	if err != nil {
		return 0, err
	}
	if count < 1 || count > in.left/width {
		return 0, errMalformed
	}
	return count, a.setAside(in, count*width)
}

// sendFields sends a command that ends with the arguments in a.value.
func (a *applier) sendFields(name string, arguments int64, head ...string) error {
	if arguments == 0 {
		return errMalformed
	}
	l, err := a.out.textCommand(name, a.key, arguments, head...)
	if err == nil {
		_, err = io.Copy(l.w, a.value.reader())
	}
	return err
}

// hpexpireat keeps the conditions, which may have held for only some of the fields.
func (a *applier) hpexpireat(in *commandReader) error {
	at, err := readExpiry(in, false, a.fieldExpiry)
	var conditions []string
	var count int64
	for in.left > 0 && err == nil {
		var option string
		if option, err = in.keyword(); err != nil {
			break
		}
		switch option {
		case "nx", "xx", "gt", "lt":
			if !slices.Contains(conditions, option) {
				conditions = append(conditions, option)
			}
		case "fields":
			count, err = a.readFields(in, 1)
		default:
			err = unknownOption(option)
		}
	}
	if err != nil {
		return err
	}
	if slices.Contains(conditions, "gt") { // It implies XX, and Redis accepts only one condition.
		conditions = []string{"gt"}
	}
	head := slices.Concat([]string{strconv.FormatInt(at, 10)}, conditions, []string{"FIELDS", strconv.FormatInt(count, 10)})
	return a.sendFields("hpexpireat", count, head...)
}

// hsetex uses HSET where that is exact, because HINCRBYFLOAT is replicated as HSETEX, which older targets lack.
// It keeps FNX and FXX: clusternode 0.1.0 replicates a command whose condition failed, if fields expired during it.
func (a *applier) hsetex(in *commandReader) (err error) {
	var e setExpiry
	var head []string
	var count int64
	for in.left > 0 && err == nil {
		var option string
		if option, err = in.keyword(); err != nil {
			break
		}
		switch option {
		case "nx", "xx":
		case "fnx", "fxx":
			head = []string{option}
		case "keepttl":
			e.keep = a.target.has("hpexpireat")
		case "pxat", "exat":
			e.at, err = readExpiry(in, option == "exat", a.fieldExpiry)
		case "ex", "px":
			err = errRelativeTTL
		case "fields":
			count, err = a.readFields(in, 2)
		default:
			err = unknownOption(option)
		}
	}
	switch {
	case err != nil:
		return err
	case e == setExpiry{} && (head == nil || !a.target.has("hpexpireat")):
		return a.sendFields("hset", 2*count)
	case !a.target.has("hsetex"):
		return errUnknownCommand
	case e.keep:
		head = append(head, "KEEPTTL")
	case e.at != 0:
		head = append(head, "PXAT", strconv.FormatInt(e.at, 10))
	}
	return a.sendFields("hsetex", 2*count, append(head, "FIELDS", strconv.FormatInt(count, 10))...)
}

// hgetdel sends HDEL, which every target has.
func (a *applier) hgetdel(in *commandReader) error {
	if option, err := in.keyword(); err != nil || option != "fields" {
		return errors.Join(err, errMalformed)
	}
	count, err := a.readFields(in, 1)
	if err != nil {
		return err
	}
	return a.sendFields("hdel", count)
}
