#include "base/file_mode.h"

#include <sys/stat.h>

namespace panal {

namespace {

constexpr uint32_t kDirectory = 1u << 31, kSymlink = 1u << 27, kDevice = 1u << 26, kPipe = 1u << 25,
                   kSocket = 1u << 24, kSetUid = 1u << 23, kSetGid = 1u << 22, kCharDevice = 1u << 21,
                   kSticky = 1u << 20;

struct ModeBit {
  uint32_t go, unix_bits;
};
constexpr ModeBit kSpecialBits[] = {{kSetUid, S_ISUID}, {kSetGid, S_ISGID}, {kSticky, S_ISVTX}};

}  // namespace

uint32_t unix_mode(uint32_t mode) {
  uint32_t out = mode & 0777;
  for (const auto& bit : kSpecialBits)
    if (mode & bit.go) out |= bit.unix_bits;
  if (mode & kDirectory) return out | S_IFDIR;
  if (mode & kSymlink) return out | S_IFLNK;
  if (mode & kDevice) return out | (mode & kCharDevice ? S_IFCHR : S_IFBLK);
  if (mode & kPipe) return out | S_IFIFO;
  if (mode & kSocket) return out | S_IFSOCK;
  return out | S_IFREG;
}

uint32_t go_mode(uint32_t mode) {
  uint32_t out = mode & 0777;
  for (const auto& bit : kSpecialBits)
    if (mode & bit.unix_bits) out |= bit.go;
  switch (mode & S_IFMT) {
    case S_IFDIR:
      return out | kDirectory;
    case S_IFLNK:
      return out | kSymlink;
    case S_IFCHR:
      return out | kDevice | kCharDevice;
    case S_IFBLK:
      return out | kDevice;
    case S_IFIFO:
      return out | kPipe;
    case S_IFSOCK:
      return out | kSocket;
    default:
      return out;
  }
}

}  // namespace panal
