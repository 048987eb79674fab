package jsoncases

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
)

// Case is one command on a key of its own.
type Case struct {
	Key             string
	Create, Command []string
}

// grammar has the alternatives for each <symbol>, separated by semicolons.
var grammar = map[string]string{
	"number": "0;1;2;-3;0.1;2.7;9223372036854775807",
	"other":  `"x";"ab";null;true;false;[];{}`,
	"scalar": "<number>;<other>",
	"value":  `<scalar>;<scalar>;[<other>];[<scalar>,<other>,<scalar>];{"a":<scalar>};{"b":<scalar>,"q\"\\\né":<scalar>}`,
	"doc":    `{"a":<value>};{"a":<value>,"b":<value>,"c":<value>};[<value>,<other>,<value>];{"a":<doc>,"b":<value>};[<doc>]`,
	"index":  "0;1;2;-1;-2;-5",
	"term":   `@;@.a;@.*;@[<index>];@..a;$.b;1;2.7;"x";true;null`,
	"op":     "==;!=;<;<=;>;>=;=~",
	"test":   "<term>;<term><op><term>;@.*<op><term>;(<test>&&<test>);<test>||<test>",
	"static": `.a;.b;['a'];["c"];[<index>]`,
	"child":  `<static>;<static>;.*;[*];[2,0];["b","a"];[<index>:];[:<index>:2];[?(<test>)];[?(<test>)]`,
	"flat":   "$;$<child>;$<child>;$<child><child>;<static>",
	"path":   "<flat>;<flat>;<flat>;$..a;$..*;$..[?(<test>)]",
	"command": "SET K <path> <value>;SET K <path> <value> NX;SET K <path> <value> XX FORMAT JSON;SET K <flat> [<index>,0.3] FPHA BF16;" +
		"MERGE K <flat> <value>;MERGE K <flat> null;MSET K <flat> <value> K <path> <value>;DEL K <path>;FORGET K <path>;CLEAR K <flat>;" +
		`TOGGLE K <path>;NUMINCRBY K <path> <number>;NUMMULTBY K <path> <number>;NUMPOWBY K <path> <index>;STRAPPEND K <path> "z";` +
		"ARRAPPEND K <path> <value>;ARRINSERT K <path> <index> <value>;ARRPOP K <path> <index>;ARRPOP K FORMAT EXPAND1 <path>;" +
		"ARRTRIM K <path> <index> <index>;ARRINDEX K <path> <scalar> <index> <index>;GET K <path>;GET K FORMAT EXPAND1 <path> <path>;" +
		"MGET K <path>;TYPE K <path>;RESP K <path>;STRLEN K <path>;ARRLEN K <path>;OBJLEN K <path>;OBJKEYS K <path>",
}

var symbol = regexp.MustCompile(`<[a-z]+>`)

func expand(random *rand.Rand, text string) string {
	return symbol.ReplaceAllStringFunc(text, func(name string) string {
		choices := strings.Split(grammar[strings.Trim(name, "<>")], ";")
		return expand(random, choices[random.IntN(len(choices))])
	})
}

// First returns the first n cases.
func First(n int) []Case {
	random := rand.New(rand.NewPCG(1, 1))
	cases := make([]Case, n)
	for i := range cases {
		key := "{json}" + strconv.Itoa(i)
		command := strings.ReplaceAll(expand(random, "JSON.<command>"), " K ", " "+key+" ")
		cases[i] = Case{key, []string{"JSON.SET", key, "$", expand(random, "<doc>")}, strings.Fields(command)}
	}
	return cases
}
