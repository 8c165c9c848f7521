package linux

import (
	"encoding/binary"
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// The extended attributes that hold a file's access control list, and the one that a directory gives to new files.
const (
	accessACL  = "system.posix_acl_access"
	defaultACL = "system.posix_acl_default"
)

// acl has the layout of those attributes (linux/posix_acl_xattr.h). The entries must be in the order of their tags.
type acl struct {
	Version uint32
	Entries [5]aclEntry
}

type aclEntry struct {
	Tag, Permissions uint16
	ID               uint32
}

const (
	aclOwner = 0x01
	aclUser  = 0x02
	aclGroup = 0x04
	aclMask  = 0x10
	aclOther = 0x20
)

// ShareWithUser gives the permissions of a file's group to one user instead, and none to others. A directory passes
// that on to the files that are created in it.
func ShareWithUser(f *os.File, uid int) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	owner, shared := uint16(info.Mode()>>6&7), uint16(info.Mode()>>3&7)
	list, err := binary.Append(nil, binary.LittleEndian, acl{Version: 2, Entries: [...]aclEntry{
		{Tag: aclOwner, Permissions: owner}, {Tag: aclUser, Permissions: shared, ID: uint32(uid)}, {Tag: aclGroup},
		{Tag: aclMask, Permissions: shared}, {Tag: aclOther}}})
	if err != nil {
		return err
	}
	if err = unix.Fsetxattr(int(f.Fd()), accessACL, list, 0); err == nil && info.IsDir() {
		err = unix.Fsetxattr(int(f.Fd()), defaultACL, list, 0)
	}
	return os.NewSyscallError("fsetxattr", err)
}

// RemoveACL undoes [ShareWithUser].
func RemoveACL(f *os.File) error {
	for _, name := range []string{accessACL, defaultACL} {
		err := unix.Fremovexattr(int(f.Fd()), name)
		if err != nil && !errors.Is(err, unix.ENODATA) && !errors.Is(err, errors.ErrUnsupported) {
			return os.NewSyscallError("fremovexattr", err)
		}
	}
	return nil
}
