package devservices

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// StartMirrorMaker runs MirrorMaker 2 with the given properties for one target
// cluster. It does not wait for the first copy.
func (s *Services) StartMirrorMaker(properties, target string) (*Child, error) {
	java, err := exec.LookPath("java")
	if err != nil {
		return nil, absent("java is not on PATH")
	}
	libs, err := kafkaLibs(s.opts.Root)
	if err != nil {
		return nil, err
	}
	jars := filepath.Join(filepath.Dir(libs), "mirror")
	if _, err := os.Stat(jars); err != nil {
		return nil, fmt.Errorf("MirrorMaker is not installed; run make services: %w", err)
	}
	folder, err := s.folder("mirror")
	if err != nil {
		return nil, err
	}
	file := filepath.Join(folder, "mm2.properties")
	if err := os.WriteFile(file, []byte(properties), 0o600); err != nil {
		return nil, fmt.Errorf("configuring MirrorMaker: %w", err)
	}
	return StartChild(java, []string{
		kafkaHeap, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", filepath.Join(jars, "*"),
		"org.apache.kafka.connect.mirror.MirrorMaker", file, "--clusters", target,
	}, nil, filepath.Join(folder, "mirror.log"))
}
