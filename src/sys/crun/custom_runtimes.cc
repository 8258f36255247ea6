#include "sys/crun/custom_runtimes.h"

#include <algorithm>

#include "base/fd.h"
#include "base/json.h"
#include "sys/process/find_program.h"

namespace panal {

template <class A>
void fields(A& a, RuntimeProgram& p) {
  a("Name", p.name);
  a("Path", p.path);
  a("Args", p.args);
}

static constexpr const char* kRoot = "--root=";

Result<> OtherRuntimes::take(const std::string& id, const RuntimeProgram& program) const {
  RuntimeProgram found = program;
  found.path = find_program(program.path);
  if (found.path.empty())
    return fail(Code::kInvalid, "runtime " + program.name + ": exec: \"" + program.path +
                                    "\": executable file not found in $PATH");
  const std::string folder = folder_ + "/" + id;
  found.args.push_back(kRoot + folder);
  TRYV(make_dirs(folder, 0700));
  return write_file_atomic(folder + "/program", to_text(found));
}

std::optional<RuntimeProgram> OtherRuntimes::of(const std::string& id) const {
  const auto text = read_file(folder_ + "/" + id + "/program", 1 << 20);
  if (!text) return std::nullopt;
  auto program = from_text<RuntimeProgram>(*text);
  return program ? std::optional(std::move(*program)) : std::nullopt;
}

Result<> OtherRuntimes::forget(const std::string& id) const { return remove_tree(folder_ + "/" + id); }

// The monitor notes the container's pid once it is made.
std::string OtherRuntimes::being_made(const std::vector<std::string>& words) const {
  const std::string mark = kRoot + folder_ + "/";
  const auto root = std::ranges::find_if(words, [&](const auto& word) { return word.starts_with(mark); });
  const auto noted = std::ranges::find_if(words, [](const auto& word) { return word.ends_with("/pidfile"); });
  if (root == words.end() || noted == words.end() || exists(*noted)) return "";
  return root->substr(mark.size());
}

}  // namespace panal
