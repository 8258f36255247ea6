#include "cli/compose/operations/lifecycle.h"

#include <algorithm>

#include "cli/files/tar.h"
#include "compose/dependencies.h"
#include "compose/plan/convert.h"

namespace panal::compose {

Result<> run_hook(const Context& ctx, const ProjectContainer& container, const YamlNode& hook) {
  if (ctx.dry_run) return {};
  const JsonObject request{{"AttachStdout", true},
                           {"AttachStderr", true},
                           {"User", hook.text_of("user")},
                           {"WorkingDir", hook.text_of("working_dir")},
                           {"Privileged", is_enabled(hook, "privileged")},
                           {"Env", to_env_list(hook.find("environment"))},
                           {"Cmd", to_string_array(hook.find("command"))}};
  TRY(const std::string id, ctx.client.execs().create(container.id, request));
  LogDecoder decoder(container.name + " ->");
  const auto print = [&](std::string_view data) {
    decoder.feed(data);
    return true;
  };
  // A hook has no input, so the connection needs no upgrade.
  TRYV(ctx.client.stream("POST", client::object_path("exec", id, "start"), print,
                         R"({"Detach":false,"Tty":false})"));
  TRY(const client::ExecDetails exec, ctx.client.execs().inspect(id));
  if (exec.exit_code == 0) return {};
  return fail(Code::kInternal, "hook exited with status " + std::to_string(exec.exit_code));
}

// Runs the service's hooks in `field`, which is "post_start" or "pre_stop", until one fails. An orphan has no
// service, and therefore no hooks.
static Result<> run_hooks(const Context& ctx, const Project& project, const ProjectContainer& container,
                          std::string_view field) {
  const YamlNode* service = project.find_service(container.service);
  const YamlNode* hooks = service ? service->find(field) : nullptr;
  if (!hooks) return {};
  for (const YamlNode& hook : hooks->items) TRYV(run_hook(ctx, container, hook));
  return {};
}

Result<> copy_into_container(const Context& ctx, const std::string& id,
                             const std::vector<InjectedFile>& files) {
  if (files.empty()) return {};
  std::vector<cli::TarFile> entries;
  entries.reserve(files.size());
  for (const InjectedFile& file : files)
    // The archive is extracted at the container's root, so the paths lose their leading slash.
    entries.push_back({file.path.substr(1), file.content, file.mode, file.uid, file.gid, file.mtime});
  TRY(const std::string archive, cli::make_tar(entries));
  return ctx.client.containers().put_archive(id, archive);
}

Result<> inject_files(const Context& ctx, const Project& project, const YamlNode& service,
                      const std::string& id) {
  TRY(const std::vector<InjectedFile> files, injected_files(project, service));
  return copy_into_container(ctx, id, files);
}

Result<> start_container(const Context& ctx, const Project& project, const ProjectContainer& container) {
  // An orphan has no service, and therefore no files to inject.
  if (const YamlNode* service = project.find_service(container.service))
    TRYV(inject_files(ctx, project, *service, container.id));
  TRYV(ctx.client.containers().start(container.id));
  ctx.report("Container", container.name, "Started");
  return run_hooks(ctx, project, container, "post_start");
}

Result<> stop_container(const Context& ctx, const Project& project, const ProjectContainer& container,
                        const client::StopOptions& options) {
  if (!container.is_active()) return {};
  // A paused or restarting container is active too, but it cannot run a hook.
  if (container.is_running()) TRYV(run_hooks(ctx, project, container, "pre_stop"));
  TRYV(ignore_not_found(ctx.client.containers().stop(container.id, options)));
  ctx.report("Container", container.name, "Stopped");
  return {};
}

// Returns the length of the longest chain of dependencies below each service.
static std::map<std::string, size_t> dependency_depths(const Project& project) {
  std::map<std::string, size_t> out;
  for (const std::string& name : dependency_order(project.section("services"))) {
    size_t depth = 0;
    for (const Dependency& dependency : dependencies_of(*project.find_service(name)))
      if (const auto entry = out.find(dependency.service); entry != out.end())
        depth = std::max(depth, entry->second + 1);
    out[name] = depth;
  }
  return out;
}

Result<> stop_dependents_first(const Context& ctx, const Project& project,
                               const std::vector<ProjectContainer>& containers,
                               const client::StopOptions& options) {
  const auto depths = dependency_depths(project);
  // Orphans, which the file no longer defines, stop first.
  std::map<size_t, std::vector<ProjectContainer>, std::greater<>> levels;
  for (const ProjectContainer& container : containers) {
    const auto depth = depths.find(container.service);
    levels[depth == depths.end() ? depths.size() : depth->second].push_back(container);
  }
  const auto stop = [&](const ProjectContainer& container) {
    return stop_container(ctx, project, container, options);
  };
  for (const auto& [depth, level] : levels) TRYV(for_each_parallel(ctx, level, stop));
  return {};
}

Result<> remove_container(const Context& ctx, const ProjectContainer& container, AnonymousVolumes volumes) {
  const client::ContainerRemoveOptions options{.force = true,
                                               .volumes = volumes == AnonymousVolumes::kRemove};
  TRYV(ignore_not_found(ctx.client.containers().remove(container.id, options)));
  ctx.report("Container", container.name, "Removed");
  return {};
}

Result<> remove_containers(const Context& ctx, const std::vector<ProjectContainer>& containers) {
  return for_each_parallel(ctx, containers, [&](const ProjectContainer& container) {
    return remove_container(ctx, container, AnonymousVolumes::kKeep);
  });
}

}  // namespace panal::compose
