#include "cli/git/progress.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>

#include "cli/compose/swarm/polling.h"
#include "cli/deploy/home_session.h"
#include "client/git_sources.h"

namespace panal::git {

namespace {

constexpr Duration kProgressPollInterval = 50ms;

class ProjectWait {
 public:
  ProjectWait(const client::Client& client, const Awaited& awaited) : api_(client), awaited_(awaited) {}

  Result<int> run() {
    TRYV(wait());
    while (awaited_.asks) {
      TRY(const bool has_answered, answer_questions());
      if (!has_answered) break;
      TRYV(wait());
    }
    TRYV(read_status(client::GitApi::Detail::kFull));
    for (const GitProjectStatus& project : status_.projects)
      if (project.state != GitProjectState::kCurrent) report(project);
    for (const GitSourceStatus& source : status_.sources)
      if (!source.error.empty()) cli::print_error(source.address + ": " + source.error);
    if (std::ranges::any_of(status_.projects, &GitProjectStatus::needs_attention) ||
        !std::ranges::all_of(status_.sources, &std::string::empty, &GitSourceStatus::error))
      return 1;
    if (reported_.empty()) cli::print_escaped_line("All projects are up to date.");
    return 0;
  }

 private:
  void report(const GitProjectStatus& project) {
    const std::string line =
        fmt::format("{}: {} at {}{}{}", project.name, name_of(project.state), short_commit(project.commit),
                    project.message.empty() ? "" : ": ", project.message);
    if (std::exchange(reported_[project.source + project.directory], line) == line) return;
    cli::print_escaped_line(line);
    for (const std::string& printed : project.output) cli::print_escaped_line("  " + printed);
  }

  Result<> read_status(client::GitApi::Detail detail) {
    TRY(status_, compose::read_despite_outage([&] { return api_.status(detail); }, {}));
    if (!status_.hold.empty()) return fail(Code::kConflict, "no commit is deployed, because " + status_.hold);
    const auto is_other = [this](const std::string& id) {
      return !awaited_.source.empty() && id != awaited_.source;
    };
    std::erase_if(status_.sources, [&](const GitSourceStatus& source) { return is_other(source.id); });
    std::erase_if(status_.projects, [&](const GitProjectStatus& project) {
      return is_other(project.source) || project.directory != awaited_.directory.value_or(project.directory);
    });
    return {};
  }

  bool is_busy(const GitSourceStatus& source) const {
    const auto goes_on = [&source](const GitProjectStatus& project) {
      return project.source == source.id && project.is_busy() &&
             (source.error.empty() || project.state == GitProjectState::kDeploying);
    };
    return (!source.is_paused && !source.is_polled) || std::ranges::any_of(status_.projects, goes_on);
  }

  Result<> wait() {
    for (;; std::this_thread::sleep_for(kProgressPollInterval)) {
      TRYV(read_status(client::GitApi::Detail::kWithoutContainers));
      for (const GitProjectStatus& project : status_.projects) {
        if (project.is_busy()) busy_.insert(project.source + project.directory);
        const bool is_news =
            busy_.contains(project.source + project.directory) &&
            (project.state == GitProjectState::kDeploying || project.state == GitProjectState::kCurrent ||
             project.state == GitProjectState::kFailed);
        if (is_news) report(project);
      }
      if (std::ranges::none_of(status_.sources, std::bind_front(&ProjectWait::is_busy, this))) return {};
    }
  }

  Result<bool> answer_questions() const {
    std::vector<std::string> statements;
    for (const GitProjectStatus& project : status_.projects)
      for (const std::string& question : project.questions)
        statements.push_back(project.name + ": " + question);
    if (statements.empty()) return false;
    if (const Result<> agreed = awaited_.accepts_all ? Result<>{} : deploy::ask_to_continue(statements);
        !agreed)
      return fail(
          agreed.error().code,
          agreed.error().code == Code::kCancelled
              ? "These projects stay as they are."
              : join(statements, "\n") + "\nThese projects stay as they are. To deploy them, add --yes.");
    if (awaited_.accepts_all)
      for (const std::string& statement : statements) cli::print_escaped_line(statement);
    for (const GitProjectStatus& project : status_.projects)
      if (!project.questions.empty())
        TRYV(api_.send("redeploy", {project.source + ":" + project.directory,
                                    {awaited_.accepts_all, project.questions}}));
    return true;
  }

  const client::GitApi api_;
  const Awaited& awaited_;
  GitStatus status_;
  std::set<std::string> busy_;                   // the projects that were seen at work
  std::map<std::string, std::string> reported_;  // the last line of each
};

}  // namespace

Result<int> await_projects(const client::Client& client, const Awaited& awaited) {
  return ProjectWait(client, awaited).run();
}

}  // namespace panal::git
