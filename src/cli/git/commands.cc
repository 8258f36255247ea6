// Implements `panal git`, which manages the repositories that `panal deploy --follow` has set up.
#include <algorithm>

#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/git/progress.h"
#include "client/git_sources.h"

namespace panal::cli {

namespace {

constexpr Flag kGitListFlags[] = {
    {"format", 0, FlagType::kString, "Format the output with \"table\", \"json\" or a Go template"},
    {"quiet", 'q', FlagType::kBool, "Show only names"}};
constexpr Flag kGitWaitFlags[] = {
    {"detach", 'd', FlagType::kBool, "Exit without waiting for the deployments"}};
constexpr Flag kGitAnswerFlags[] = {
    {"abandon-data", 0, FlagType::kBool, "Agree that a service starts without the data that it had"},
    {"yes", 'y', FlagType::kBool, "Print each question that abandons no data, and answer it with yes"}};

Result<int> list_git_projects(Session& session) {
  TRY(const GitStatus status, client::GitApi(session.client).status());
  std::vector<JsonObject> rows;
  rows.reserve(status.projects.size());
  for (const GitProjectStatus& project : status.projects)
    rows.push_back({{"Commit", short_commit(project.commit)},
                    {"Directory", project.directory.empty() ? "." : project.directory},
                    {"Message", project.message},
                    {"Name", project.name},
                    {"Source", project.source},
                    {"State", name_of(project.state)}});
  sort_rows(rows);
  const ListSpec list_spec{.go_type = "*git.projectContext",
                           .columns = {{"NAME", "Name"},
                                       {"SOURCE", "Source"},
                                       {"DIRECTORY", "Directory"},
                                       {"COMMIT", "Commit"},
                                       {"STATE", "State"}},
                           .extra_columns = {{"MESSAGE", "Message"}},
                           .quiet_field = "Name"};
  TRYV(print_list(session, list_spec, rows));
  if (session.args.has("format") || session.args.get_bool("quiet")) return 0;

  if (!status.sources.empty()) print_escaped_line("");
  for (const GitSourceStatus& source : status.sources)
    print_escaped_line(fmt::format("{}: {}{}{}{}", source.id, source.address,
                                   source.excludes.empty() ? "" : ", without " + join(source.excludes, " "),
                                   source.user.empty() ? "" : ", as user " + source.user,
                                   source.is_paused        ? ", is paused"
                                   : !source.error.empty() ? ", fails: " + source.error
                                   : source.commit.empty() ? ""
                                                           : ", is at " + short_commit(source.commit)));
  for (const GitProjectStatus& project : status.projects)
    if (project.needs_attention()) print_escaped_line(project.name + ": " + project.message);
  if (!status.hold.empty()) print_escaped_line("No commit is deployed, because " + status.hold + ".");
  return 0;
}

Result<int> sync_git_sources(Session& session) {
  TRYV(client::GitApi(session.client).send("sync"));
  return session.args.get_bool("detach") ? 0 : git::await_projects(session.client, {});
}

Result<int> redeploy_git_project(Session& session) {
  const client::GitApi api(session.client);
  const std::string& target = session.args.positional[0];
  const git::Consent consent{session.args.get_bool("yes"), session.args.get_bool("abandon-data")};
  TRY(GitStatus status, api.status());
  std::erase_if(status.projects, [&target](const GitProjectStatus& project) {
    return project.state == GitProjectState::kGone ||
           (project.name != target && project.directory != target && project.target() != target);
  });
  // The swarm says why a target is not exactly one project.
  if (status.projects.size() != 1) {
    TRYV(api.send("redeploy", {target}));
    return 0;
  }

  const GitProjectStatus& project = status.projects[0];
  const bool detaches = session.args.get_bool("detach");
  if (detaches && (consent.is_yes || consent.abandons_data) && !project.questions.empty()) {
    TRY(const bool has_answered, git::Questioner(session.client, consent).answer(status.projects));
    return has_answered ? 0 : 1;
  }
  TRYV(api.send("redeploy", {project.target()}));
  return detaches ? 0 : git::await_projects(session.client, {project.source, project.directory, consent});
}

Result<int> send_for_git_targets(const Session& session, const std::string& action) {
  const client::GitApi api(session.client);
  if (!session.args.positional.empty())
    return for_each_argument(session, [&](const std::string& target) -> Result<> {
      if (target.empty()) return fail(Code::kInvalid, "the name of a project or source cannot be empty");
      return api.send(action, {target});
    });
  TRYV(api.send(action));
  return 0;
}

}  // namespace

CommandTable git_commands() {
  static const Command kCommands[] = {
      {"git ls",
       "git list",
       "",
       "List the followed projects, with their commits",
       {kGitListFlags},
       list_git_projects},
      {"git sync",
       "",
       "",
       "Poll the repositories now, and deploy what has changed",
       {kGitWaitFlags},
       sync_git_sources},
      {"git redeploy",
       "",
       "PROJECT",
       "Deploy a project from its repository, even without a change",
       {kGitWaitFlags, kGitAnswerFlags},
       redeploy_git_project},
      {"git pause",
       "",
       "[PROJECT|SOURCE...]",
       "Deploy no commits for now (default: of any source)",
       {},
       [](Session& session) { return send_for_git_targets(session, "pause"); }},
      {"git resume",
       "",
       "[PROJECT|SOURCE...]",
       "Deploy commits again (default: of all sources)",
       {},
       [](Session& session) { return send_for_git_targets(session, "resume"); }},
      {"git rm",
       "git remove",
       "PROJECT|SOURCE [PROJECT|SOURCE...]",
       "Stop following projects or sources, and leave their services running",
       {},
       [](Session& session) { return send_for_git_targets(session, "remove"); }},
  };
  return kCommands;
}

}  // namespace panal::cli
