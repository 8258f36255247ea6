#include "engine/containers/process_tree.h"

#include <map>
#include <vector>

#include "base/text.h"

namespace panal {

namespace {

struct Lineage {
  int64_t parent = 0;
  int64_t session = 0;
};

// The format is "pid (command) state ppid pgrp session ...", and the command may contain anything.
Lineage lineage_of(HostFiles& files, int pid) {
  const std::string stat = files.read_file("/proc/" + std::to_string(pid) + "/stat", 4096).value_or("");
  const auto fields = split(stat.substr(stat.rfind(')') + 1), ' ');
  // The text after ")" begins with a space, so field 0 is empty.
  if (fields.size() < 5) return {};
  return {parse_int(fields[2]).value_or(0), parse_int(fields[4]).value_or(0)};
}

}  // namespace

std::set<int> process_tree(HostFiles& files, int root_pid, const std::set<int>& candidates) {
  const int64_t session = lineage_of(files, root_pid).session;
  std::multimap<int64_t, int> children;
  std::vector<int> pending = {root_pid};
  for (const int pid : candidates) {
    const Lineage lineage = lineage_of(files, pid);
    children.emplace(lineage.parent, pid);
    if (session != 0 && lineage.session == session) pending.push_back(pid);
  }
  std::set<int> tree;
  while (!pending.empty()) {
    const int pid = pending.back();
    pending.pop_back();
    if (!tree.insert(pid).second) continue;
    for (auto [child, end] = children.equal_range(pid); child != end; ++child)
      pending.push_back(child->second);
  }
  return tree;
}

}  // namespace panal
