#include "cli/compose/operations/lifecycle.h"

#include <algorithm>
#include <cstdio>

#include "base/text.h"
#include "cli/compose/log_printer.h"
#include "client/client.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

Result<> run_hooks(const Api& api, const ProjectContainer& container, const YamlNode* hooks) {
  if (!hooks || global_options().dry_run) return {};
  for (const YamlNode& hook : hooks->items) {
    const JsonObject request{{"AttachStdout", true},
                             {"AttachStderr", true},
                             {"User", hook.text_of("user")},
                             {"WorkingDir", hook.text_of("working_dir")},
                             {"Privileged", is_enabled(hook, "privileged")},
                             {"Env", to_env_list(hook.find("environment"))},
                             {"Cmd", to_string_array(hook.find("command"))}};
    TRY(const Json created, post(api, "/containers/" + container.id + "/exec", request));
    const std::string id = cli::string_at(created, {"Id"});
    LogDecoder decoder(container.name + " ->");
    TRYV(api.stream("POST", "/exec/" + id + "/start", R"({"Detach":false,"Tty":false})",
                    [&](std::string_view data) {
                      decoder.feed(data);
                      return true;
                    }));
    TRY(const Json inspected, get(api, "/exec/" + id + "/json"));
    if (const int64_t code = cli::int_at(inspected, {"ExitCode"}))
      return fail(Code::kInternal, "hook exited with status " + std::to_string(code));
  }
  return {};
}

Result<> stop_container(const Api& api, const ProjectContainer& container, const YamlNode* service,
                        const std::string& timeout) {
  if (container.state != "running" && container.state != "restarting" && container.state != "paused")
    return {};
  if (service && container.state == "running") TRYV(run_hooks(api, container, service->find("pre_stop")));
  const std::string query = timeout.empty() ? "" : "?t=" + timeout;
  const auto result = post(api, "/containers/" + container.id + "/stop" + query);
  if (!result && result.error().code != Code::kNotFound) return fail(result.error());
  report_progress("Container", container.name, "Stopped");
  return {};
}

Result<> remove_container(const Api& api, const ProjectContainer& container, bool with_volumes) {
  TRYV(remove(api, "/containers/" + container.id + "?force=1" + (with_volumes ? "&v=1" : "")));
  report_progress("Container", container.name, "Removed");
  return {};
}

Result<> inject_files(const Api& api, const std::string& id, const Project& project,
                      const YamlNode& service) {
  TRY(const std::vector<InjectedFile> files, injected_files(project, service));
  if (!files.empty()) TRYV(api.call("PUT", "/containers/" + id + "/archive?path=/", make_tar_archive(files)));
  return {};
}

Result<> start_container(const Api& api, const ProjectContainer& container, const Project& project) {
  const YamlNode* service = find_sorted(project.section("services"), container.service);
  if (service) TRYV(inject_files(api, container.id, project, *service));
  TRYV(post(api, "/containers/" + container.id + "/start"));
  report_progress("Container", container.name, "Started");
  return service ? run_hooks(api, container, service->find("post_start")) : Result<>();
}

// Returns the length of the longest chain of dependencies below each service.
static std::map<std::string, size_t> dependency_depths(const YamlNode& services) {
  std::map<std::string, size_t> out;
  for (const std::string& name : dependency_order(services)) {
    size_t depth = 0;
    if (const YamlNode* depends_on = find_sorted(services, name)->find("depends_on")) {
      for (const YamlEntry& dependency : depends_on->entries)
        if (const auto entry = out.find(dependency.key); entry != out.end())
          depth = std::max(depth, entry->second + 1);
    }
    out[name] = depth;
  }
  return out;
}

Result<> stop_in_dependency_order(const Api& api, const std::vector<ProjectContainer>& containers,
                                  const YamlNode& services, const std::string& timeout) {
  const auto depths = dependency_depths(services);
  // Orphans, which the file no longer defines, stop first.
  std::map<size_t, std::vector<ProjectContainer>, std::greater<>> levels;
  for (const ProjectContainer& container : containers) {
    const auto depth = depths.find(container.service);
    levels[depth == depths.end() ? depths.size() : depth->second].push_back(container);
  }
  for (const auto& [depth, level] : levels) {
    TRYV(for_each_parallel(level, [&](const ProjectContainer& container) {
      return stop_container(api, container, find_sorted(services, container.service), timeout);
    }));
  }
  return {};
}

}  // namespace panal::compose
