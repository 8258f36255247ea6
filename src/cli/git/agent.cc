#include "cli/git/agent.h"

#include <fmt/core.h>
#include <sys/resource.h>

#include <algorithm>

#include "base/path.h"
#include "cli/command/daemon_job.h"
#include "cli/deploy/sandbox.h"
#include "cli/git/fetch.h"
#include "cli/git/project.h"
#include "compose/absent_resource.h"

namespace panal::git {

namespace {

constexpr size_t kMaxGitJobBytes = 16 << 20, kMaxGitWarnings = 50;

// Deploys one directory. It has no terminal, so a question ends it.
class UnattendedDeployer {
 public:
  explicit UnattendedDeployer(const GitDeployRequest& request)
      : request_(request),
        checkout_("/git/" + request.repository.name(), request.repository.url, request.commit, request.time),
        project_(make_project_options(checkout_, request.directory, request.options)) {}

  GitDeployResponse run() && {
    const Result<> sent = deploy();
    out_.inputs = list_inputs();
    if (sent) return std::move(out_);

    const Error& error = sent.error();
    const bool may_pass = error.is(compose::kAbsentResource) || error.code == Code::kUnavailable ||
                          error.code == Code::kTimeout;
    out_.outcome = !out_.questions.empty() ? GitOutcome::kQuestion
                   : may_pass              ? GitOutcome::kWaiting
                                           : GitOutcome::kRefused;
    out_.error = to_utf8(error.message);
    for (size_t at = 0; (at = out_.error.find(checkout_.root + "/")) != std::string::npos;)
      out_.error.erase(at, checkout_.root.size() + 1);
    return std::move(out_);
  }

 private:
  std::vector<std::string> list_inputs() const {
    std::vector<std::string> inputs = checkout_.inputs();
    if (!checkout_.has_all_inputs()) inputs.push_back(request_.directory);
    return inputs;
  }

  enum class Data { kKept, kAbandoned };
  void add_question(const std::string& statement, Data data = Data::kKept) {
    const std::string question = to_utf8(statement);  // Its answer comes back through JSON.
    if (std::ranges::count(request_.accepted, question) > 0) return;
    out_.questions.push_back(question);
    if (data == Data::kAbandoned) out_.data_questions.push_back(question);
  }

  Result<> ask(const std::vector<project::Consequence>& questions) {
    for (const project::Consequence& question : questions)
      add_question(question.text, question.abandons_data() ? Data::kAbandoned : Data::kKept);
    return out_.questions.empty() ? Result<>{} : fail(Code::kCancelled, join(out_.questions, " "));
  }

  void warn(const std::string& text) {
    if (out_.warnings.size() < kMaxGitWarnings) out_.warnings.push_back(to_utf8(text));
  }

  bool is_encrypted(const std::string& path) const {
    const std::string content = compose::read_project_file(checkout_.root + "/" + path).value_or("");
    return content.contains("ENC[AES256_GCM,data:") ||
           content.starts_with(std::string_view("\0GITCRYPT\0", 10));
  }

  // The node is meant to have another version of an encrypted file.
  bool is_changed_file(const std::string& path) const {
    return !is_encrypted(path) &&
           std::ranges::none_of(request_.unchanged_files, [&path](const std::string& unchanged) {
             return is_within("/" + path, clean_absolute_path(unchanged));
           });
  }

  KnownNames list_known_names() const {
    KnownNames names{{request_.claimed_name, request_.owned_name}, request_.taken_names};
    for (const GitHandover& handover : request_.handovers) names.own.push_back(handover.name);
    return names;
  }

  // Whether Git has deployed it, from this directory or from the one that this replaces.
  bool is_own_stack(const std::string& name) const {
    const auto is_handed_over = [&name](const GitHandover& handover) {
      return handover.name == name && handover.is_deployed;
    };
    return name == request_.owned_name || std::ranges::count(request_.gone_names, name) > 0 ||
           std::ranges::any_of(request_.handovers, is_handed_over);
  }

  // The project runs from a decrypted copy on its node, which no commit updates.
  void ask_about_encrypted_files() {
    for (const std::string& path : request_.changed_files)
      if (is_encrypted(path))
        add_question(path +
                     " is encrypted and has changed. The project uses only the decrypted copy on its "
                     "node, so update that first.");
  }

  // The directory gives a project its name, so a new one may be an earlier one that was moved.
  void ask_about_name(const std::string& name) {
    const std::vector<std::string> earlier =
        request_.owned_name.empty() ? request_.gone_names : std::vector{request_.owned_name};
    if (earlier.empty() || std::ranges::count(earlier, name) > 0) return;
    add_question(
        fmt::format(
            "{} is a new project with empty volumes, and {} keeps running beside it. If it is the same "
            "project, keep its name with \"name:\" in the Compose file instead.",
            name, join(earlier, ", ")),
        Data::kAbandoned);
  }

  Result<> deploy() {
    TRY(compose::Context ctx, deploy::enter_sandbox(request_.private_dir, request_.root, checkout_.root));
    if (!request_.options.registry_auth.empty()) {
      TRY(ctx.config.mutable_values()["auths"], parse_json(request_.options.registry_auth));
    }
    const Result<> named = choose_name(request_.directory, list_known_names(), project_);
    (void)checkout_.examine(project_.load);  // The deployer decides whether the project loads.
    TRYV(named);
    TRY(const compose::ProjectLocation location, locate_in_checkout(project_));
    const auto announce = [&](const std::string& deployment) -> Result<> {
      TRYV(ctx.client.post(kGitAnnouncementPath,
                           to_json(GitAnnouncement{location.name, deployment, list_inputs()})));
      out_.outcome = deployment.empty() ? GitOutcome::kSucceeded : GitOutcome::kOpen;
      return {};
    };
    for (const GitHandover& handover : request_.handovers)
      if (handover.name == location.name) TRYV(ask({{.text = handover.question}}));
    TRYV(announce(""));

    project_.accepted = request_.accepted;
    project_.ask = std::bind_front(&UnattendedDeployer::ask, this);
    project_.followed = {.default_node = request_.options.node_id,
                         .asks_before_takeover = !request_.may_take_over && !is_own_stack(location.name),
                         .is_changed_file = std::bind_front(&UnattendedDeployer::is_changed_file, this),
                         .removed_files = request_.removed_files,
                         .before_sending = announce};
    ask_about_name(location.name);
    ask_about_encrypted_files();
    TRYV(ask({}));
    const compose::DeployOptions options{.timeout = std::chrono::seconds(request_.options.timeout_seconds),
                                         .atomic = compose::Atomic::kUnattended,
                                         .shows_progress = false,
                                         .warn = std::bind_front(&UnattendedDeployer::warn, this)};
    TRYV(deploy::deploy_project(ctx, location, project_, options));
    return {};
  }

  const GitDeployRequest& request_;
  deploy::Checkout checkout_;
  deploy::ProjectOptions project_;
  GitDeployResponse out_;
};

}  // namespace

int run_git_agent(std::span<const std::string> arguments) {
  return cli::run_daemon_job(kMaxGitJobBytes, [arguments](const std::string& text) -> Result<std::string> {
    if (!arguments.empty() && arguments[0] == "deploy") {
      TRY(const auto request, decode_json<GitDeployRequest>(text));
      return encode_json(UnattendedDeployer(request).run());
    }
    TRY(const auto request, decode_json<GitFetchRequest>(text));
    const rlimit file_size{kMaxCheckoutBytes, kMaxCheckoutBytes};
    (void)::setrlimit(RLIMIT_FSIZE, &file_size);  // It fails only if the limit is lower already.
    return encode_json(fetch_repository(request));
  });
}

}  // namespace panal::git
