package appgen

// begin starts a command on the key of a record, with that many arguments after the key.
func (p *part) begin(name string, record, args int) {
	p.out.command(name, args+1)
	p.key(record)
}

func (p *part) key(record int) {
	id := record%p.keys*Clients + p.client
	switch {
	case p.keyTTL.short():
		id = record*Clients + p.client
	case p.large && p.kind != streamKind: // a stream has one writer, because its IDs must increase
		id = 0
	}
	key := make([]byte, 0, 48)
	if p.tags > 0 {
		key = appendNumber(key, "{group", p.index)
		key = append(appendNumber(key, ".", int(scramble(id)%uint64(p.tags))), "}:"...)
	}
	p.out.bulk(appendNumber(appendNumber(key, "data", p.index), ":", id))
}

// element appends the name of a hash field, or a member. A member's size follows from its number, so that later
// commands can name the member again.
func (p *part) element(record, i int) {
	id := (record*p.width+i)*Clients + p.client
	if !p.hasMembers() {
		p.out.number("f", id)
		return
	}
	scale := 1.0
	if record >= p.records {
		scale = p.shift
	}
	prefix := appendNumber(make([]byte, 0, 24), "", id)
	rest := p.sizes.value(scramble(id), scale)
	rest = rest[min(len(prefix), len(rest)):]
	p.out.header('$', len(prefix)+len(rest))
	p.out.buf = append(append(append(p.out.buf, prefix...), rest...), "\r\n"...)
}

func (p *part) value(scale float64) { p.out.bulk(p.sizes.value(p.rng.Uint64(), scale)) }

func (p *part) expiry(t ttl) {
	p.out.word("PX")
	p.out.number("", t.drawMillis(p.rng))
}

// write stores a record, with its sizes multiplied by scale.
func (p *part) write(record int, scale float64) {
	switch {
	case p.kind != stringKind:
		p.writeElements(record, scale)
		if p.keyTTL.isSet() {
			p.begin("PEXPIRE", record, 1)
			p.out.number("", p.keyTTL.drawMillis(p.rng))
		}
	case p.keyTTL.isSet():
		p.begin("SET", record, 3)
		p.value(scale)
		p.expiry(p.keyTTL)
	default:
		p.begin("SET", record, 1)
		p.value(scale)
	}
}

func (p *part) writeElements(record int, scale float64) {
	switch p.kind {
	case hashKind:
		p.begin("HSET", record, 2*p.width)
		p.fields(record, scale)
	case fieldTTLKind:
		p.begin("HSETEX", record, 4+2*p.width)
		if p.fieldTTL.short() && record < p.keys { // the first record keeps the hash alive
			p.expiry(longTTLs[0])
		} else {
			p.expiry(p.fieldTTL)
		}
		p.out.word("FIELDS")
		p.out.number("", p.width)
		p.fields(record, scale)
	case listKind:
		p.begin("RPUSH", record, p.width)
		for range p.width {
			p.value(scale)
		}
	case streamKind:
		p.entries[record%p.keys]++
		p.begin("XADD", record, 1+2*p.width)
		p.out.number("", p.entries[record%p.keys])
		p.fields(0, scale) // all entries have the same field names
	case setKind:
		p.onElements("SADD", record)
	case zsetKind:
		p.begin("ZADD", record, 2*p.width)
		for i := range p.width {
			p.out.number("", p.rng.IntN(1e9))
			p.element(record, i)
		}
	}
}

func (p *part) fields(record int, scale float64) {
	for i := range p.width {
		p.element(record, i)
		p.value(scale)
	}
}

func (p *part) onElements(name string, record int) {
	p.begin(name, record, p.width)
	for i := range p.width {
		p.element(record, i)
	}
}

// read reads a record, and reports whether a miss gets a null reply. Reads of short-lived records never get one,
// because their hit rate would measure timing instead of eviction.
func (p *part) read(record int) (lookup bool) {
	switch {
	case p.keyTTL.short():
		p.begin("EXISTS", record, 0)
		return false
	case p.fieldTTL.short():
		p.begin("HEXISTS", record, 1)
		p.element(record, 0)
		return false
	}
	switch p.kind {
	case stringKind:
		p.begin("GET", record, 0)
	case hashKind, fieldTTLKind:
		p.begin("HGET", record, 1)
		p.element(record, 0)
	case listKind:
		p.begin("LINDEX", record, 1)
		p.out.word("-1")
	case streamKind:
		p.out.command("XREAD", 5)
		p.out.word("COUNT")
		p.out.word("1")
		p.out.word("STREAMS")
		p.key(record)
		p.out.word("0")
	case setKind:
		p.begin("SRANDMEMBER", record, 0)
	case zsetKind:
		p.begin("ZSCORE", record, 1)
		p.element(record, 0)
	}
	return true
}

// removeElements deletes a record from a collection. A list or stream, which has doubled, loses its two oldest records.
func (p *part) removeElements(record int) {
	switch p.kind {
	case hashKind, fieldTTLKind:
		p.onElements("HDEL", record)
	case listKind:
		p.begin("LTRIM", record, 2)
		p.out.number("", 2*p.width)
		p.out.word("-1")
	case streamKind:
		p.trimmed[record%p.keys] += 2
		p.begin("XTRIM", record, 2)
		p.out.word("MINID")
		p.out.number("", p.trimmed[record%p.keys]+1)
	case setKind:
		p.onElements("SREM", record)
	case zsetKind:
		p.onElements("ZREM", record)
	}
}
