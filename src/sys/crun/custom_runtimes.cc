#include "sys/crun/custom_runtimes.h"

#include <algorithm>

#include "base/fd.h"
#include "base/json.h"
#include "sys/process/find_program.h"

namespace panal {

template <class A>
void fields(A& a, NamedRuntime& p) {
  a("Name", p.name);
  a("Path", p.path);
  a("Args", p.args);
}

static constexpr const char* kRootFlag = "--root=";

Result<> CustomRuntimes::assign(const std::string& id, const NamedRuntime& program) const {
  NamedRuntime found = program;
  found.path = find_program(program.path);
  if (found.path.empty())
    return fail(Code::kInvalid, "runtime " + program.name + ": exec: \"" + program.path +
                                    "\": executable file not found in $PATH");
  const std::string dir = dir_ + "/" + id;
  // The runtime keeps its own state in the container's directory, next to the record.
  found.args.push_back(kRootFlag + dir);
  TRYV(make_dirs(dir, 0700));
  return write_file_atomic(dir + "/program", encode_json(found));
}

std::optional<NamedRuntime> CustomRuntimes::find(const std::string& id) const {
  const auto text = read_file(dir_ + "/" + id + "/program", 1 << 20);
  if (!text) return std::nullopt;
  auto program = decode_json<NamedRuntime>(*text);
  return program ? std::optional(std::move(*program)) : std::nullopt;
}

Result<> CustomRuntimes::remove(const std::string& id) const { return remove_tree(dir_ + "/" + id); }

// The --root flag that assign() adds ends with the container's ID. conmon writes the PID file once the
// container is created, so the creation is in progress while that file is missing.
std::string CustomRuntimes::container_being_created(const std::vector<std::string>& args) const {
  const std::string root_flag = kRootFlag + dir_ + "/";
  const auto root = std::ranges::find_if(args, [&](const auto& arg) { return arg.starts_with(root_flag); });
  const auto pid_file = std::ranges::find_if(args, [](const auto& arg) { return arg.ends_with("/pidfile"); });
  if (root == args.end() || pid_file == args.end() || exists(*pid_file)) return "";
  return root->substr(root_flag.size());
}

}  // namespace panal
