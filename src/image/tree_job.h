// Describes the file tree in which panal-unpack works. It is passed as one JSON argument. The path inside the
// tree is a separate argument, because it may not be UTF-8.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace panal {

struct TreeBind {
  std::string source, target;
  bool read_only = false;
};
template <class A>
void fields(A& a, TreeBind& b) {
  a("source", b.source);
  a("target", b.target);
  a("read_only", b.read_only);
}

struct TreeJob {
  std::string root;
  bool read_only = false;
  std::vector<TreeBind> binds;
  bool no_overwrite_dir_non_dir = false, set_owner = false;  // for `put`
  uint32_t uid = 0, gid = 0;
  std::vector<std::string> layers;      // for `changes`; lowest first
  std::optional<int64_t> epoch;         // for `upper`; clamps times, in Unix seconds
  std::string user_ns;                  // the path of a user namespace to enter
  uint32_t root_uid = 0, root_gid = 0;  // the host IDs of that namespace's root
};
template <class A>
void fields(A& a, TreeJob& j) {
  a("root", j.root);
  a("read_only", j.read_only);
  a("binds", j.binds);
  a("keep_kinds", j.no_overwrite_dir_non_dir);
  a("set_owner", j.set_owner);
  a("uid", j.uid);
  a("gid", j.gid);
  a("layers", j.layers);
  a.opt("epoch", j.epoch);
  a.opt("user_ns", j.user_ns);
  a.opt("root_uid", j.root_uid);
  a.opt("root_gid", j.root_gid);
}

}  // namespace panal
