package devservices

import "syscall"

func attributes(c command) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: c.orphaned, Credential: (*syscall.Credential)(c.user)}
}
