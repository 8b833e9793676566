package auth

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"dedupledger/internal/base/connect"
)

// What a browser keeps is encrypted with http.oidc.session_key, so any replica can read it.
// Each purpose has its own key.
const (
	forSession = "session"
	forSignIn  = "sign-in"
)

// sessionPrefix starts the bearer token of a browser's session.
const sessionPrefix = "session:"

const minSessionKey = 32

// ReadSessionKey returns the key, or says why it cannot be used.
func ReadSessionKey(source connect.Password) (string, error) {
	key, err := source.Reveal()
	if err == nil && len(key) < minSessionKey {
		err = fmt.Errorf("needs at least %d random characters, such as the output of openssl rand -hex 32", minSessionKey)
	}
	return key, err
}

type envelope struct {
	Expires int64 `json:"exp"`
	Value   any   `json:"value"`
}

func (p *Provider) cipher(purpose string) (cipher.AEAD, error) {
	secret, err := ReadSessionKey(p.cfg.SessionKey)
	if err != nil {
		return nil, fmt.Errorf("http.oidc.session_key: %w", err)
	}
	key, err := hkdf.Key(sha256.New, []byte(secret), nil, purpose+" "+p.cfg.Issuer+" "+p.cfg.ClientID, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func (p *Provider) seal(purpose string, value any, lifetime time.Duration) (string, error) {
	aead, err := p.cipher(purpose)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(envelope{p.now().Add(lifetime).Unix(), value})
	if err != nil {
		return "", err
	}
	return base64.RawURLEncoding.EncodeToString(aead.Seal(nil, nil, text, nil)), nil //nolint:gosec // the cipher picks a random nonce
}

// open returns ErrAuthInvalid for a text that is damaged, expired or made with another key.
func (p *Provider) open(purpose, sealed string, into any) error {
	if p.cfg.ConsoleURL == "" {
		return ErrAuthInvalid
	}
	aead, err := p.cipher(purpose)
	if err != nil {
		return err
	}
	encrypted, _ := base64.RawURLEncoding.DecodeString(sealed) // damaged text fails to decrypt
	text, err := aead.Open(nil, nil, encrypted, nil)
	e := envelope{Value: into}
	if err != nil || json.Unmarshal(text, &e) != nil || p.now().Unix() >= e.Expires {
		return ErrAuthInvalid
	}
	return nil
}
