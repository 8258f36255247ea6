#include "cli/stack/projects.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <thread>

#include "base/path.h"
#include "base/terminal_text.h"
#include "cli/compose/swarm/removal.h"
#include "cli/deploy/home_session.h"
#include "cli/stack/wait.h"
#include "compose/spec/scalars.h"
#include "compose/stack/stack.h"

namespace panal::cli {

static constexpr int kDetachPolls = 100;

static Result<project::Release> read_release_content(const client::ProjectApi& api,
                                                     const std::string& revision) {
  TRY(const client::HomeReleaseInfo info, api.read_release(revision));
  if (info.release.content.empty())
    return fail(Code::kNotFound,
                "only a project with a home keeps its files: use \"panal stack export\" instead");
  return decode_json<project::Release>(info.release.content);
}

// Env files and secrets are inputs too, but no sources.
static std::vector<std::string> list_source_files(const project::Release& content) {
  const auto project = compose::load_recorded_project(content.inputs);
  std::vector<std::string> paths = project ? project->files : std::vector<std::string>();
  for (const auto& [path, text] : content.inputs.contents)
    if ((path.ends_with(".yaml") || path.ends_with(".yml")) && std::ranges::count(paths, path) == 0)
      paths.push_back(path);
  return paths;
}

Result<int> print_stack_source(Session& session) {
  const std::vector<std::string>& words = session.args.positional;
  TRY(const auto content, read_release_content({session.client, words[0]}, words.size() > 1 ? words[1] : ""));
  if (content.containers || content.is_captured)
    print_stack_warning("the containers of this revision differed from its files");
  const std::vector<std::string> paths = list_source_files(content);
  std::string common = content.directory;
  for (const std::string& path : paths)
    while (!is_within(path, common)) common = compose::parent_dir(common);

  for (const std::string& path : paths) {
    const std::string text = base64_decode(content.inputs.contents.at(path)).value_or("");
    const std::string name = clean_path(path.substr(common.size()));
    if (!session.args.has("output")) {
      if (paths.size() > 1) print_escaped_line("--- # " + name);
      std::fwrite(text.data(), 1, text.size(), stdout);
      if (paths.size() > 1 && !text.ends_with('\n')) std::fputc('\n', stdout);
      continue;
    }
    const std::string target = session.args.get("output") + "/" + name;
    if (exists(target)) return fail(Code::kConflict, target + " already exists");
    TRYV(make_dirs(compose::parent_dir(std::filesystem::absolute(target)), 0755));
    TRYV(write_file(target, text, 0644));
    print_escaped_line(target);
  }
  return 0;
}

Result<bool> remove_project(const compose::Context& ctx, const std::string& stack) {
  const client::Client& client = ctx.client;
  const client::ProjectApi api(client, stack);
  const Result<client::ProjectInfo> info = api.inspect();
  const bool has_home = info && info->home && info->service_count > 0;
  if (!has_home) return compose::remove_stack(client, stack, compose::print_line, print_error);

  for (const std::string& service : info->home->services)
    print_escaped_line(fmt::format("Removing container {} on {}", service, info->home->hostname));
  // The home has the last release already, unless 0.22 has deployed that or the node was restored.
  if (const auto current = api.read_release(); current && !info->home->node_id.empty())
    (void)deploy::call_home(
        ctx, info->home->node_id, "operate",
        encode_json(project::OperationRequest{ProjectAction::kRemove, stack, current->release}));
  TRY(const std::vector<std::string> warnings, api.remove_home());
  for (const std::string& warning : warnings) print_stack_warning(warning);
  // The swarm learns a moment later that the containers have left its networks.
  for (int poll = 0;; ++poll) {
    std::vector<std::string> errors;
    const auto removed = compose::remove_stack(
        client, stack, poll == 0 ? compose::print_line : [](const std::string&) {},
        [&errors](const std::string& text) { errors.push_back(text); });
    if (removed) return true;
    if (poll == kDetachPolls) return fail(Code::kConflict, join(errors, "\n"));
    std::this_thread::sleep_for(100ms);
  }
}

bool print_home_hint(const Session& session) {
  const std::string& stack = session.args.positional[0];
  const auto info = client::ProjectApi(session.client, stack).inspect();
  if (!info || !info->home || info->home->services.empty()) return false;
  print_error(fmt::format(
      "The containers of {} run on {}: see \"panal status\", or \"panal compose -p {} ps\" there.",
      join(info->home->services, ", "), info->home->hostname, stack));
  return true;
}

void add_fields_at_home(const client::ProjectApi& api, const std::string& from, const std::string& to,
                        compose::Plan& plan) {
  if (std::ranges::count(plan, "container", &compose::PlannedChange::kind) == 0) return;
  std::vector<compose::Project> projects;
  for (const std::string& revision : {from, to}) {
    const auto content = read_release_content(api, revision);
    if (!content || content->containers || content->is_captured) return;
    if (auto project = compose::load_recorded_project(content->inputs))
      projects.push_back(std::move(*project));
  }
  for (compose::PlannedChange& change : plan) {
    if (projects.size() < 2 || change.kind != "container" ||
        change.action != compose::PlannedChange::Action::kUpdate)
      continue;
    const std::string service = change.name.substr(projects[0].name.size() + 1);
    for (compose::FieldChange& field : project::diff_compose_services(*projects[0].find_service(service),
                                                                      *projects[1].find_service(service)))
      if (field.field != "image") change.fields.push_back(std::move(field));
    if (change.fields.empty()) change.fields.push_back({.field = "what it mounts or joins"});
  }
}

}  // namespace panal::cli
