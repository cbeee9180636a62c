package guard

import "encoding/binary"

// These come from RFC 9113.
const (
	clientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	initialWindow = 65535
	headerSize    = 9

	frameData, frameHeaders, frameReset, frameSettings, frameGoAway, frameWindowUpdate, frameContinuation = 0, 1, 3, 4, 7, 8, 9

	flagAck, flagEndStream, flagEndHeaders = 1, 1, 4
	settingSize                            = 6
	settingInitialWindowSize               = 4
)

// frame begins with the header of an HTTP/2 frame.
type frame []byte

func (f frame) length() int        { return int(f[0])<<16 | int(f[1])<<8 | int(f[2]) }
func (f frame) kind() byte         { return f[3] }
func (f frame) has(flag byte) bool { return f[4]&flag != 0 }
func (f frame) stream() uint32     { return binary.BigEndian.Uint32(f[5:]) &^ (1 << 31) }

// appendFrame appends a frame about the whole connection. Its payload must be shorter than 256 bytes.
func appendFrame(to []byte, kind byte, payload []byte) []byte {
	return append(append(to, 0, 0, byte(len(payload)), kind, 0, 0, 0, 0, 0), payload...)
}
