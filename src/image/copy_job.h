// The request and response of the panal-unpack commands `digest` and `copy`. The request is sent on standard
// input, because here-documents may be large. The TreeJob mounts source tree n at copy_tree_path(n) and the
// current root file system at kCopyBase.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace panal {

constexpr const char* kCopyBase = "/base";
inline std::string copy_tree_path(size_t n) { return "/src" + std::to_string(n); }

struct CopyJobTree {
  std::vector<std::string> ignore;
  bool is_stage = false;
};
template <class A>
void fields(A& a, CopyJobTree& t) {
  a.opt("ignore", t.ignore);
  a.opt("stage", t.is_stage);
}

struct CopyJobSource {
  int64_t tree = 0;
  std::string pattern;
  bool unpack = false;
};
template <class A>
void fields(A& a, CopyJobSource& s) {
  a("tree", s.tree);
  a("pattern", s.pattern);
  a.opt("unpack", s.unpack);
}

struct CopyJobHeredoc {
  std::string name, content;  // `content` is base64, because it may not be UTF-8
};
template <class A>
void fields(A& a, CopyJobHeredoc& t) {
  a("name", t.name);
  a("content", t.content);
}

// The state of the sources' digest after their first entries. If those are unchanged, a later digest resumes
// here and does not read them. The result is the same either way.
struct CopyDigestCheckpoint {
  int64_t entry_count = 0;
  std::string fingerprint;  // like the digest, but with each file's inode and ctime in place of its content
  std::string state;        // base64
};
template <class A>
void fields(A& a, CopyDigestCheckpoint& c) {
  a("entries", c.entry_count);
  a("fingerprint", c.fingerprint);
  a("state", c.state);
}

// The serialized form of the copy options in io/rootfs_files.h, which documents the fields.
struct CopyJob {
  std::vector<CopyJobTree> trees;
  std::vector<CopyJobSource> sources;
  std::vector<CopyJobHeredoc> heredocs;
  std::string destination;
  std::vector<std::string> exclude;
  bool parents = false, set_owner = false, buildkit_semantics = false, is_add = false;
  uint32_t uid = 0, gid = 0;
  std::string chmod;
  std::optional<int64_t> epoch;
  int64_t now = 0;                                // Unix seconds
  std::vector<CopyDigestCheckpoint> checkpoints;  // of an earlier digest
};
template <class A>
void fields(A& a, CopyJob& j) {
  a("trees", j.trees);
  a("sources", j.sources);
  a("texts", j.heredocs);
  a("destination", j.destination);
  a.opt("exclude", j.exclude);
  a.opt("parents", j.parents);
  a.opt("one_by_one", j.buildkit_semantics);
  a.opt("add", j.is_add);
  a.opt("owned", j.set_owner);
  a.opt("uid", j.uid);
  a.opt("gid", j.gid);
  a.opt("chmod", j.chmod);
  a.opt("epoch", j.epoch);
  a.opt("now", j.now);
  a.opt("checkpoints", j.checkpoints);
}

struct CopyDigestLine {
  std::string kind, digest;
  std::vector<CopyDigestCheckpoint> checkpoints;
};
template <class A>
void fields(A& a, CopyDigestLine& l) {
  a("kind", l.kind);
  a("digest", l.digest);
  a.opt("checkpoints", l.checkpoints);
}

}  // namespace panal
