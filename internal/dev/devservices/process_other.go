//go:build !linux

package devservices

import "syscall"

// attributes has no parent-death signal here: processes of a killed parent
// stay and must be ended by hand.
func attributes(c command) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Credential: (*syscall.Credential)(c.user)}
}
