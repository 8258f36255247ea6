#include "cli/compose/operations/lifecycle.h"

#include <algorithm>
#include <cstdio>

#include "base/text.h"
#include "cli/compose/log_printer.h"
#include "client/client.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

Result<> run_hooks(const Api& api, const Container& container, const YamlNode* hooks) {
  if (!hooks || manners().rehearses) return {};
  for (const YamlNode& hook : hooks->items) {
    const JsonObject wish{{"AttachStdout", true},
                          {"AttachStderr", true},
                          {"User", hook.text_of("user")},
                          {"WorkingDir", hook.text_of("working_dir")},
                          {"Privileged", is_on(hook, "privileged")},
                          {"Env", variables_of(hook.find("environment"))},
                          {"Cmd", texts_of(hook.find("command"))}};
    TRY(const Json made, post(api, "/containers/" + container.id + "/exec", wish));
    const std::string id = cli::text_at(made, {"Id"});
    Frames frames(container.name + " ->");
    TRYV(api.stream("POST", "/exec/" + id + "/start", R"({"Detach":false,"Tty":false})",
                    [&](std::string_view data) {
                      frames.take(data);
                      return true;
                    }));
    TRY(const Json ended, get(api, "/exec/" + id + "/json"));
    if (const int64_t code = cli::number_at(ended, {"ExitCode"}))
      return fail(Code::kInternal, "hook exited with status " + std::to_string(code));
  }
  return {};
}

Result<> stop_container(const Api& api, const Container& container, const YamlNode* service,
                        const std::string& seconds) {
  if (container.state != "running" && container.state != "restarting" && container.state != "paused")
    return {};
  if (service && container.state == "running") TRYV(run_hooks(api, container, service->find("pre_stop")));
  const std::string query = seconds.empty() ? "" : "?t=" + seconds;
  const auto done = post(api, "/containers/" + container.id + "/stop" + query);
  if (!done && done.error().code != Code::kNotFound) return fail(done.error());
  tell("Container", container.name, "Stopped");
  return {};
}

Result<> remove_container(const Api& api, const Container& container, bool with_volumes) {
  TRYV(remove(api, "/containers/" + container.id + "?force=1" + (with_volumes ? "&v=1" : "")));
  tell("Container", container.name, "Removed");
  return {};
}

Result<> place_files(const Api& api, const std::string& id, const Project& project, const YamlNode& service) {
  TRY(const std::vector<PlacedFile> files, placed_files(project, service));
  if (!files.empty()) TRYV(api.call("PUT", "/containers/" + id + "/archive?path=/", archive_of(files)));
  return {};
}

Result<> start_container(const Api& api, const Container& container, const Project& project) {
  const YamlNode* service = find_sorted(project.section("services"), container.service);
  if (service) TRYV(place_files(api, container.id, project, *service));
  TRYV(post(api, "/containers/" + container.id + "/start"));
  tell("Container", container.name, "Started");
  return service ? run_hooks(api, container, service->find("post_start")) : Result<>();
}

/// For each service, the length of the longest chain of dependencies below it.
static std::map<std::string, size_t> depths_of(const YamlNode& services) {
  std::map<std::string, size_t> out;
  for (const std::string& name : in_order(services)) {
    size_t depth = 0;
    if (const YamlNode* all = find_sorted(services, name)->find("depends_on")) {
      for (const YamlEntry& dependency : all->entries)
        if (const auto known = out.find(dependency.key); known != out.end())
          depth = std::max(depth, known->second + 1);
    }
    out[name] = depth;
  }
  return out;
}

Result<> stop_all(const Api& api, const std::vector<Container>& containers, const YamlNode& services,
                  const std::string& seconds) {
  const auto depths = depths_of(services);
  // Orphans, which the file no longer defines, stop first.
  std::map<size_t, std::vector<Container>, std::greater<>> levels;
  for (const Container& container : containers) {
    const auto depth = depths.find(container.service);
    levels[depth == depths.end() ? depths.size() : depth->second].push_back(container);
  }
  for (const auto& [depth, level] : levels) {
    TRYV(all_at_once(level, [&](const Container& container) {
      return stop_container(api, container, find_sorted(services, container.service), seconds);
    }));
  }
  return {};
}

}  // namespace panal::compose
