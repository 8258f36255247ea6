// Starts, stops and removes the containers of a project. These functions run the service's lifecycle hooks
// and report progress.
#pragma once
#include "cli/compose/operations/containers.h"
#include "compose/plan/requests.h"

namespace panal::compose {

// Fails if start_container() is known to fail for the service, so that callers can check before they stop
// one.
Result<> check_startable(const Project& project, const std::string& service);
// Injects secrets and configs, starts the container, and runs the `post_start` hooks.
Result<> start_container(const Context& ctx, const Project& project, const ProjectContainer& container);
// Runs the `pre_stop` hooks and stops the container. It does nothing if the container is not active. If a
// hook fails, the container keeps running.
Result<> stop_container(const Context& ctx, const Project& project, const ProjectContainer& container,
                        const client::StopOptions& options);
// Like stop_container(), as a step of another action that the caller reports.
Result<> stop_without_report(const Context& ctx, const Project& project, const ProjectContainer& container,
                             const client::StopOptions& options);
// Stops the containers concurrently and then starts them, with the hooks of both.
Result<> restart_containers(const Context& ctx, const Project& project,
                            const std::vector<ProjectContainer>& containers,
                            const client::StopOptions& options);
// Stops containers in reverse dependency order. Containers at the same depth stop concurrently.
Result<> stop_dependents_first(const Context& ctx, const Project& project,
                               const std::vector<ProjectContainer>& containers,
                               const client::StopOptions& options);

enum class AnonymousVolumes { kKeep, kRemove };
// Removes a container, and kills it first if it is running.
Result<> remove_container(const Context& ctx, const ProjectContainer& container,
                          AnonymousVolumes volumes = AnonymousVolumes::kKeep);
Result<> remove_containers(const Context& ctx, const std::vector<ProjectContainer>& containers);

// Copies the secrets and configs that come from a variable or from inline content into a container.
Result<> inject_files(const Context& ctx, const Project& project, const YamlNode& service,
                      const std::string& id);
Result<> inject_files(const Context& ctx, const std::vector<InjectedFile>& files, const std::string& id);
// Whether a file that was injected into the container has other content than in `files`. A file that the
// container has written to or deleted since then says nothing about what was injected, and is skipped.
bool has_outdated_files(const Context& ctx, const ProjectContainer& container,
                        const std::vector<InjectedFile>& files);
// Runs the command of an exec `request`, prints its output and returns its exit code.
Result<int> run_in_container(const Context& ctx, const ProjectContainer& container, JsonObject request);
// Runs one command of `post_start`, `pre_stop` or a watch rule in the container, and prints its output. A
// nonzero exit code is an error.
Result<> run_hook(const Context& ctx, const ProjectContainer& container, const YamlNode& hook);

}  // namespace panal::compose
