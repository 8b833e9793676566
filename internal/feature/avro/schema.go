package avro

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/avro"
)

type kind uint8

const (
	kindNull kind = iota
	kindBoolean
	kindLong // also int
	kindFloat
	kindDouble
	kindString
	kindBytes // also fixed
	kindUUID  // fixed of 16 bytes
	kindDecimal
	kindEnum
	kindArray
	kindMap
	kindRecord
	kindUnion
)

// maxScale bounds the zeros that a decimal's scale can add.
const maxScale = 1000

// node is a compiled type. Recursive types form cycles.
type node struct {
	kind     kind
	size     int      // of a fixed; -1 if a length precedes the bytes
	scale    int      // of a decimal
	symbols  [][]byte // of an enum, as JSON
	item     *node    // of an array or map
	branches []*node
	tagged   bool // a union with several records

	tag    []byte // a record's "@type" member
	fields []field
	order  []int // indexes of fields by name; nil if they are in that order
}

type field struct {
	member []byte // `"name":`
	node   *node
}

// compiler holds the named types by their full name.
type compiler map[string]*node

func compile(s *avro.Schema) (*node, error) { return compiler{}.node(s.Root(), "") }

func (c compiler) node(s *avro.SchemaNode, namespace string) (n *node, err error) {
	n = &node{size: -1}
	if s.Type == "record" || s.Type == "error" || s.Type == "enum" || s.Type == "fixed" {
		var name string
		namespace, name = splitName(s)
		c[strings.TrimPrefix(namespace+"."+name, ".")] = n
		n.tag = appendString([]byte(`"@type":`), []byte(name))
	}
	switch s.Type {
	case "null":
	case "boolean":
		n.kind = kindBoolean
	case "int", "long":
		n.kind = kindLong
	case "float":
		n.kind = kindFloat
	case "double":
		n.kind = kindDouble
	case "string":
		n.kind = kindString
	case "bytes", "fixed":
		err = n.setBytes(s)
	case "enum":
		n.kind = kindEnum
		for _, symbol := range s.Symbols {
			n.symbols = append(n.symbols, appendString(nil, []byte(symbol)))
		}
	case "array":
		n.kind = kindArray
		n.item, err = c.node(s.Items, namespace)
	case "map":
		n.kind = kindMap
		n.item, err = c.node(s.Values, namespace)
	case "record", "error":
		err = c.record(n, s, namespace)
	default:
		if s.Branches != nil {
			return n, c.union(n, s, namespace)
		}
		if n = cmp.Or(c[namespace+"."+s.Type], c[s.Type]); n == nil {
			err = fmt.Errorf("the type %q is not defined", s.Type)
		}
	}
	return n, err
}

func splitName(s *avro.SchemaNode) (namespace, name string) {
	if dot := strings.LastIndexByte(s.Name, '.'); dot >= 0 {
		return s.Name[:dot], s.Name[dot+1:]
	}
	return s.Namespace, s.Name
}

func (n *node) setBytes(s *avro.SchemaNode) error {
	if n.kind = kindBytes; s.Type == "fixed" {
		n.size = s.Size
	}
	switch {
	case !s.OkLogicalType():
	case s.LogicalType == "uuid" && n.size == 16:
		n.kind = kindUUID
	case s.LogicalType == "decimal" && (s.Scale < 0 || s.Scale > maxScale):
		return fmt.Errorf("a decimal has the scale %d; 0 to %d are allowed", s.Scale, maxScale)
	case s.LogicalType == "decimal":
		n.kind, n.scale = kindDecimal, s.Scale
	}
	return nil
}

func (c compiler) record(n *node, s *avro.SchemaNode, namespace string) error {
	n.kind = kindRecord
	for i := range s.Fields {
		of, err := c.node(&s.Fields[i].Type, namespace)
		if err != nil {
			return err
		}
		n.fields = append(n.fields, field{append(appendString(nil, []byte(s.Fields[i].Name)), ':'), of})
		n.order = append(n.order, i)
	}
	slices.SortFunc(n.order, func(a, b int) int { return strings.Compare(s.Fields[a].Name, s.Fields[b].Name) })
	if slices.IsSorted(n.order) {
		n.order = nil
	}
	return nil
}

func (c compiler) union(n *node, s *avro.SchemaNode, namespace string) error {
	n.kind = kindUnion
	records := 0
	for i := range s.Branches {
		branch, err := c.node(&s.Branches[i], namespace)
		if err != nil {
			return err
		}
		if n.branches = append(n.branches, branch); branch.kind == kindRecord {
			records++
		}
	}
	n.tagged = records > 1
	return nil
}
