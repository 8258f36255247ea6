// A row in the list of mounts that `backup target` shows. The JSON keys are frozen.
#pragma once
#include <cstdint>
#include <string>

namespace panal {

struct BackupMount {
  std::string name;  // a host path or the name of a volume
  std::string description, node;
  int64_t size_bytes = 0;
  bool is_size_exact = false;  // Otherwise, it is a lower bound.
  // Either one keeps the mount out of the backups until an admin includes it.
  bool is_share = false, is_large = false;

  bool is_covered() const { return !is_share && !is_large; }
};

template <class A>
void fields(A& a, BackupMount& mount) {
  a("Name", mount.name);
  a("Description", mount.description);
  a.opt("Node", mount.node);
  a("SizeBytes", mount.size_bytes);
  a.opt("SizeExact", mount.is_size_exact);
  a.opt("Share", mount.is_share);
  a.opt("Large", mount.is_large);
}

}  // namespace panal
