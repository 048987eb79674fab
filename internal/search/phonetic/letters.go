package phonetic

// Each method returns the sound that begins at its letter, and the number of letters that make it.

func (w *speller) c() (string, int) {
	isGermanAch := w.pos > 1 && !w.vowel(-2) && w.at(-1, "ach") && (!w.oneOf(2, "ie") || w.at(-2, "bacher", "macher"))
	switch {
	case isGermanAch, w.at(0, "chia"):
		return "K", 2
	case w.pos == 0 && w.at(0, "caesar"):
		return "S", 2
	case w.at(0, "ch"):
		return w.ch(), 2
	case w.at(0, "cz") && !w.at(-2, "wicz"):
		return "S", 2
	case w.at(1, "cia"):
		return "X", 3
	case w.at(0, "cc") && !(w.pos == 1 && w.startsWith("m")): // but not McClure
		return w.cc()
	case w.oneOf(1, "kgq"):
		return "K", 2
	case w.oneOf(1, "iey"):
		return "S", 2
	case w.at(1, "ce", "ci"):
		return "K", 1
	}
	return "K", w.absorbing("c")
}

func (w *speller) ch() string {
	isGreekStart := w.pos == 0 && w.at(1, "harac", "haris", "hor", "hym", "hia", "hem") && !w.startsWith("chore")
	isGreek := w.at(-2, "orches", "archit", "orchid") || w.pos > 0 && w.at(0, "chae")
	beforeConsonant := (w.pos == 0 || w.oneOf(-1, "aoue")) && (w.oneOf(2, "lrnmbhfvw ") || w.isLast(1))
	if isGreekStart || isGreek || beforeConsonant || w.germanic || w.oneOf(2, "ts") || w.pos > 0 && w.startsWith("mc") {
		return "K"
	}
	return "X"
}

func (w *speller) cc() (string, int) {
	switch {
	case !w.oneOf(2, "ieh") || w.at(2, "hu"):
		return "K", 2
	case w.pos == 1 && w.at(-1, "a"), w.at(-1, "uccee", "ucces"): // accent, success
		return "KS", 3
	}
	return "X", 3 // cappuccino
}

func (w *speller) d() (string, int) {
	switch {
	case w.at(1, "g") && w.oneOf(2, "iey"): // bridge
		return "J", 3
	case w.at(1, "g"):
		return "TK", 2
	}
	return "T", w.absorbing("td")
}

func (w *speller) g() (string, int) {
	isHardStart := w.pos == 0 && w.at(1, "y", "es", "ep", "eb", "el", "ey", "ib", "il", "in", "ie", "ei", "er")
	isHardInside := w.at(1, "er", "y") && !w.startsWith("danger", "ranger", "manger") && !w.oneOf(-1, "ei") && !w.at(-1, "rgy", "ogy")
	switch {
	case w.at(1, "h"):
		return w.gh(), 2
	case w.at(1, "n"):
		return w.gn(), 2
	case w.at(1, "li") && !w.slavic:
		return "KL", 2
	case isHardStart, isHardInside:
		return "K", 2
	case !w.oneOf(1, "eiy") && !w.at(-1, "aggi", "oggi"):
		return "K", w.absorbing("g")
	case w.germanic, w.at(1, "et"):
		return "K", 2
	}
	return "J", 2
}

func (w *speller) gh() string {
	switch {
	case w.pos == 0 && w.at(2, "i"):
		return "J"
	case !w.vowel(-1):
		return "K"
	case w.oneOf(-2, "bhd"), w.oneOf(-3, "bhd"), w.oneOf(-4, "bh"): // high, dough, brought
		return ""
	case w.at(-1, "u") && w.oneOf(-3, "cglrt"): // rough
		return "F"
	case w.at(-1, "i"):
		return ""
	}
	return "K"
}

func (w *speller) gn() string {
	if w.slavic || w.pos == 1 && w.vowel(-1) || w.at(2, "ey") {
		return "KN"
	}
	return "N"
}

func (w *speller) j() (string, int) {
	switch {
	case w.text == "jose", w.startsWith("jose ", "san "):
		return "H", 1
	case w.at(0, "jose"):
		return "J", 1
	case w.pos == 0, w.isLast(0), !w.oneOf(1, "ltksnmbz") && !w.oneOf(-1, "skl"):
		return "J", w.absorbing("j")
	}
	return "", w.absorbing("j")
}

func (w *speller) s() (string, int) {
	switch {
	case w.at(-1, "isl", "ysl"): // aisle
		return "", 1
	case w.pos == 0 && w.at(0, "sugar"):
		return "X", 1
	case w.at(1, "heim", "hoek", "holm", "holz"):
		return "S", 2
	case w.at(1, "h"):
		return "X", 2
	case w.at(1, "io", "ia"):
		return "S", 3
	case w.at(1, "ch") && w.at(3, "er", "en"):
		return "X", 3
	case w.at(1, "ch") && w.at(3, "oo", "uy", "ed", "em"): // school
		return "SK", 3
	case w.at(1, "ch"):
		return "X", 3
	case w.at(1, "c") && w.oneOf(2, "iey"):
		return "S", 3
	case w.at(1, "c"):
		return "SK", 3
	case w.isLast(0) && w.at(-2, "ai", "oi"): // Dubois
		return "", 1
	}
	return "S", w.absorbing("sz")
}

func (w *speller) t() (string, int) {
	switch {
	case w.at(1, "ion", "ia", "ch"):
		return "X", 3
	case !w.at(1, "h", "th"):
		return "T", w.absorbing("td")
	case w.at(2, "om", "am"), w.germanic: // Thompson
		return "T", 2
	}
	return "0", 2
}

func (w *speller) w() (string, int) {
	switch {
	case w.at(1, "r"):
		return "R", 2
	case w.pos == 0 && (w.vowel(1) || w.at(1, "h")):
		return "A", 1
	case w.at(1, "icz", "itz") && !w.startsWith("sch"):
		return "TS", 4
	}
	return "", 1
}

func (w *speller) x() (string, int) {
	switch {
	case w.pos == 0:
		return "S", 1
	case w.isLast(0) && w.at(-2, "au", "ou"): // Bordeaux
		return "", 1
	}
	return "KS", w.absorbing("cx")
}
