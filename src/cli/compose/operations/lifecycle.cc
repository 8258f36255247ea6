#include "cli/compose/operations/lifecycle.h"

#include "cli/files/tar.h"
#include "compose/plan/convert.h"

namespace panal::compose {

constexpr size_t kMaxArchiveOverheadBytes = 1 << 20;  // the headers and padding around one file

Result<int> run_in_container(const Context& ctx, const ProjectContainer& container, JsonObject request) {
  request["AttachStdout"] = true;
  request["AttachStderr"] = true;
  TRY(const std::string id, ctx.client.execs().create(container.id, request));
  LogDecoder decoder(container.name + " ->");
  const auto print = [&](std::string_view data) {
    decoder.feed(data);
    return true;
  };
  // The command has no input, so the connection needs no upgrade.
  TRYV(ctx.client.stream("POST", client::object_path("exec", id, "start"), print,
                         R"({"Detach":false,"Tty":false})"));
  TRY(const client::ExecDetails exec, ctx.client.execs().inspect(id));
  return exec.exit_code;
}

Result<> run_hook(const Context& ctx, const ProjectContainer& container, const YamlNode& hook) {
  if (ctx.dry_run) return {};
  const JsonObject request{{"User", hook.text_of("user")},
                           {"WorkingDir", hook.text_of("working_dir")},
                           {"Privileged", is_enabled(hook, "privileged")},
                           {"Env", to_env_list(hook.find("environment"))},
                           {"Cmd", to_string_array(hook.find("command"))}};
  TRY(const int code, run_in_container(ctx, container, request));
  if (code == 0) return {};
  return fail(Code::kInternal, container.service + " hook exited with status " + std::to_string(code));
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

Result<> inject_files(const Context& ctx, const Project& project, const YamlNode& service,
                      const std::string& id) {
  TRY(const std::vector<InjectedFile> files, injected_files(project, service));
  return files.empty() ? Result<>{} : inject_files(ctx, files, id);
}

Result<> inject_files(const Context& ctx, const std::vector<InjectedFile>& files, const std::string& id) {
  std::vector<cli::TarFile> entries;
  entries.reserve(files.size());
  for (const InjectedFile& file : files)
    // The archive is extracted at the container's root, so the paths lose their leading slash.
    entries.push_back({file.path.substr(1), file.content, file.mode, file.uid, file.gid});
  TRY(const std::string archive, cli::make_tar(entries));
  return ctx.client.containers().put_archive(id, archive);
}

static Result<bool> is_injected_file_outdated(const Context& ctx, const std::string& id,
                                              const InjectedFile& file) {
  TRY(const client::PathStat found, ctx.client.containers().stat_path(id, file.path));
  // An archive sets the modification time in whole seconds, whereas a write leaves a fraction.
  const bool is_as_injected = found.modified && found.modified->time_since_epoch() % 1s == Duration::zero();
  if (!is_as_injected || found.is_directory || found.is_symlink) return false;
  if (found.size_bytes != std::ssize(file.content)) return true;
  std::string archive;
  TRYV(ctx.client.containers().get_archive(id, file.path, [&](std::string_view data) {
    archive += data;
    return archive.size() < file.content.size() + kMaxArchiveOverheadBytes;
  }));
  TRY(const auto contents, cli::read_tar_files(archive));
  return contents.size() == 1 && contents.begin()->second != file.content;
}

bool has_outdated_files(const Context& ctx, const ProjectContainer& container,
                        const std::vector<InjectedFile>& files) {
  for (const InjectedFile& file : files) {
    const Result<bool> is_outdated = is_injected_file_outdated(ctx, container.id, file);
    if (is_outdated && *is_outdated) return true;
    if (!is_outdated && is_outdated.error().code != Code::kNotFound)
      warn("cannot check whether " + file.path + " in container " + container.name +
           " is up to date: " + is_outdated.error().message);
  }
  return false;
}

Result<> check_startable(const Project& project, const std::string& service) {
  const YamlNode* definition = project.find_service(service);
  if (!definition) return {};
  // The other unsupported fields matter only when a container is created.
  if (definition->find("pre_start")) return check_supported_fields(*definition, service);
  TRYV(injected_files(project, *definition));
  return {};
}

static Result<> start_without_announcement(const Context& ctx, const Project& project,
                                           const ProjectContainer& container) {
  // An orphan has no service, and therefore no files to inject.
  if (const YamlNode* service = project.find_service(container.service))
    TRYV(inject_files(ctx, project, *service, container.id));
  TRYV(ctx.client.containers().start(container.id));
  ctx.report("Container", container.name, "Started");
  return run_hooks(ctx, project, container, "post_start");
}

Result<> start_container(const Context& ctx, const Project& project, const ProjectContainer& container) {
  TRYV(check_startable(project, container.service));
  ctx.report("Container", container.name, "Starting");
  return start_without_announcement(ctx, project, container);
}

Result<> stop_without_report(const Context& ctx, const Project& project, const ProjectContainer& container,
                             const client::StopOptions& options) {
  if (!container.is_active()) return {};
  // A paused or restarting container is active too, but it cannot run a hook.
  if (container.is_running()) TRYV(run_hooks(ctx, project, container, "pre_stop"));
  return ignore_not_found(ctx.client.containers().stop(container.id, options));
}

Result<> stop_container(const Context& ctx, const Project& project, const ProjectContainer& container,
                        const client::StopOptions& options) {
  if (container.is_active()) ctx.report("Container", container.name, "Stopping");
  TRYV(stop_without_report(ctx, project, container, options));
  ctx.report("Container", container.name, "Stopped");
  return {};
}

Result<> restart_containers(const Context& ctx, const Project& project,
                            const std::vector<ProjectContainer>& containers,
                            const client::StopOptions& options) {
  for (const ProjectContainer& container : containers) TRYV(check_startable(project, container.service));
  TRYV(for_each_parallel(ctx, containers, [&](const ProjectContainer& container) {
    ctx.report("Container", container.name, "Restarting");
    return stop_without_report(ctx, project, container, options);
  }));
  for (const ProjectContainer& container : containers)
    TRYV(start_without_announcement(ctx, project, container));
  return {};
}

Result<> stop_dependents_first(const Context& ctx, const Project& project,
                               const std::vector<ProjectContainer>& containers,
                               const client::StopOptions& options) {
  const auto stop = [&](const ProjectContainer& container) {
    return stop_container(ctx, project, container, options);
  };
  for (const std::vector<ProjectContainer>& group : group_by_stop_order(project, containers))
    TRYV(for_each_parallel(ctx, group, stop));
  return {};
}

Result<> remove_container(const Context& ctx, const ProjectContainer& container, AnonymousVolumes volumes) {
  const client::ContainerRemoveOptions options{.force = true,
                                               .volumes = volumes == AnonymousVolumes::kRemove};
  ctx.report("Container", container.name, "Removing");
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
