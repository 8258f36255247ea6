#include "cli/git/progress.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "base/shell_words.h"
#include "cli/compose/swarm/polling.h"

namespace panal::git {

namespace {

constexpr Duration kProgressPollInterval = 50ms;

class ProjectWait {
 public:
  ProjectWait(const client::Client& client, const Awaited& awaited)
      : api_(client), awaited_(awaited), questioner_(client, awaited.consent.value_or(Consent{})) {}

  Result<int> run() {
    TRYV(wait());
    while (awaited_.consent) {
      TRY(const bool has_answered, questioner_.answer(status_.projects));
      if (!has_answered) break;
      TRYV(wait());
    }
    TRYV(read_status(client::GitApi::Detail::kFull));
    for (const GitProjectStatus& project : status_.projects)
      if (project.state != GitProjectState::kCurrent && !questioner_.has_declined(project)) report(project);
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

  const client::GitApi api_;
  const Awaited& awaited_;
  Questioner questioner_;
  GitStatus status_;
  std::set<std::string> busy_;                   // the projects that were seen at work
  std::map<std::string, std::string> reported_;  // the last line of each
};

std::string identify_questions(const GitProjectStatus& project) {
  return project.target() + "\n" + join(project.questions, "\n");
}

std::string describe_refusal(const GitProjectStatus& project) {
  const bool has_data = !project.data_questions.empty();
  return fmt::format("{} stays as it is{}. To deploy it, run: panal git redeploy --yes {}{}", project.name,
                     has_data ? ", because --yes alone abandons no data" : "",
                     has_data ? "--abandon-data " : "", shell_quote(project.target()));
}

void print_questions(const GitProjectStatus& project) {
  for (const std::string& question : project.questions)
    cli::print_escaped_line(project.name + ": " + question);
}

}  // namespace

Result<bool> Questioner::answer(const std::vector<GitProjectStatus>& projects) {
  std::vector<const GitProjectStatus*> accepted, undecided;
  for (const GitProjectStatus& project : projects)
    if (!project.questions.empty() && shown_.insert(identify_questions(project)).second)
      (is_covered(project) ? accepted : undecided).push_back(&project);
  for (const auto* group : {&accepted, &undecided})
    for (const GitProjectStatus* project : *group) print_questions(*project);

  const bool asks = !undecided.empty() && !consent_.is_yes && ::isatty(STDIN_FILENO);
  if (asks && cli::confirm("Continue?")) {
    accepted.insert(accepted.end(), undecided.begin(), undecided.end());
    undecided.clear();
  }
  for (const GitProjectStatus* project : undecided) {
    declined_.insert(project->target());
    cli::print_error(describe_refusal(*project));
  }
  for (const GitProjectStatus* project : accepted)
    TRYV(api_.send("redeploy", {project->target(), project->questions}));
  return !accepted.empty();
}

bool Questioner::is_covered(const GitProjectStatus& project) const {
  return std::ranges::all_of(project.questions, [&](const std::string& question) {
    return std::ranges::count(project.data_questions, question) > 0 ? consent_.abandons_data
                                                                    : consent_.is_yes;
  });
}

Result<int> await_projects(const client::Client& client, const Awaited& awaited) {
  return ProjectWait(client, awaited).run();
}

}  // namespace panal::git
