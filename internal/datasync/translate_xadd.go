package datasync

import "strings"

// maxXaddOptions bounds the arguments of XADD between the key and the fields.
const maxXaddOptions = 32

// xadd verifies the reply to an idempotent XADD. The target forgets idempotent IDs by its own clock, so it may take
// an entry for a duplicate that the source has added.
func (a *applier) xadd(in *commandReader) error {
	head, idempotent, err := readXaddHead(in)
	if err != nil {
		return err
	}
	if idempotent && a.out.inTransaction { // Its reply must not be inside that of EXEC.
		a.out.setTransaction(false)
		defer a.out.setTransaction(true)
	}
	l, err := a.out.keyCommand("xadd", a.key, int64(len(head))+in.left)
	if err != nil {
		return err
	}
	for _, word := range head {
		l.text(word)
	}
	if id := head[len(head)-1]; idempotent {
		if !strings.Contains(id, "-") {
			id += "-0"
		}
		l.expect(id)
	}
	return in.forward(l.encoder, in.left)
}

// readXaddHead reads the options of XADD and the entry's ID.
func readXaddHead(in *commandReader) (head []string, idempotent bool, err error) {
	for operands, trims := 0, false; len(head) < maxXaddOptions; {
		word, err := in.word(nil)
		if err != nil {
			return nil, false, err
		}
		head = append(head, string(word))
		option := strings.ToLower(string(word))
		switch {
		case trims && (option == "=" || option == "~"):
		case operands > 0:
			operands, trims = operands-1, false
		case option == "maxlen", option == "minid":
			operands, trims = 1, true
		case option == "limit":
			operands = 1
		case option == "idmpauto":
			operands, idempotent = 1, true
		case option == "idmp":
			operands, idempotent = 2, true
		case option != "" && '0' <= option[0] && option[0] <= '9':
			return head, idempotent, nil
		}
	}
	return nil, false, errMalformed
}
