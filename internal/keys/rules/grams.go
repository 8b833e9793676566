package rules

// gramLength is the n-gram size in bytes.
const gramLength = 8

// gramIndex finds rules whose key globs share a prefix and differ in the middle, such as
// edifact:*/4012345000023:14/* for hundreds of receivers. Each literal is indexed by its
// rarest n-gram. A lookup scans the key once, and an 8 KiB bit filter rejects nearly all
// n-grams before the map is read.
type gramIndex struct {
	filter [1 << 10]uint64
	rules  map[uint64][]int // by n-gram, ascending
}

// bit returns the n-gram's position in the filter.
func bit(gram uint64) (word, mask uint64) {
	h := gram * 0x9E3779B97F4A7C15 >> 48 // Fibonacci hashing, to 16 bits
	return h >> 6, 1 << (h & 63)
}

// grams calls visit with each n-gram of text.
func grams(text string, visit func(gram uint64)) {
	var g uint64
	for i := range len(text) {
		if g = g>>8 | uint64(text[i])<<56; i >= gramLength-1 {
			visit(g)
		}
	}
}

// newGramIndex indexes literals of at least gramLength bytes. rules holds their rule
// indexes, ascending.
func newGramIndex(literals []string, rules []int) *gramIndex {
	if len(literals) == 0 {
		return nil
	}
	count := map[uint64]int{}
	for _, l := range literals {
		grams(l, func(g uint64) { count[g]++ })
	}
	x := &gramIndex{rules: map[uint64][]int{}}
	for i, l := range literals {
		var rarest uint64
		fewest := len(literals)*len(l) + 1
		grams(l, func(g uint64) {
			if count[g] < fewest {
				rarest, fewest = g, count[g]
			}
		})
		x.rules[rarest] = append(x.rules[rarest], rules[i])
		word, mask := bit(rarest)
		x.filter[word] |= mask
	}
	return x
}

// each visits the rules in among whose n-gram occurs in key, in any order and possibly
// more than once.
func (x *gramIndex) each(key string, among bitset, visit func(rule int)) {
	if x == nil {
		return
	}
	var g uint64
	for i := range len(key) {
		g = g>>8 | uint64(key[i])<<56
		word, mask := bit(g)
		if i < gramLength-1 || x.filter[word]&mask == 0 {
			continue
		}
		for _, rule := range x.rules[g] {
			if among.has(rule) {
				visit(rule)
			}
		}
	}
}
