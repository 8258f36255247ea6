#include "cli/deploy/home_session.h"

#include <fmt/core.h>
#include <unistd.h>

#include <thread>

#include "cli/command/session.h"
#include "client/credentials.h"
#include "client/projects.h"
#include "client/swarm.h"
#include "compose/absent_resource.h"

namespace panal::deploy {

// Each level of `include` takes one.
static constexpr int kMaxPreparationRounds = 100;
// A request holds its files in memory several times, so any more go straight to the home's disk.
static constexpr size_t kMaxInlineBytes = 2 << 20;

Result<> ask_to_continue(const std::vector<std::string>& statements, const std::string& flag) {
  if (!::isatty(STDIN_FILENO))
    return fail(Code::kInvalid,
                join(statements, "\n") + "\nNothing was changed. To go on all the same, add " + flag + ".");
  for (const std::string& statement : statements) cli::print_escaped_line(statement);
  return cli::confirm("Continue?") ? Result<>{} : fail(Code::kCancelled, "Nothing was changed.");
}

Result<> ask_at_terminal(const std::vector<project::Consequence>& consequences) {
  std::vector<std::string> statements;
  std::set<std::string> flags;
  for (const project::Consequence& consequence : consequences) {
    statements.push_back(consequence.text);
    flags.insert(consequence.abandons_data() ? "--abandon-data" : "--yes");
  }
  return ask_to_continue(statements, join(std::vector(flags.begin(), flags.end()), " and "));
}

std::vector<project::Consequence> list_questions(const project::Preparation& preparation) {
  std::vector<project::Consequence> questions;
  for (const std::string& text : preparation.questions) {
    const auto found = std::ranges::find(preparation.consequences, text, &project::Consequence::text);
    questions.push_back(found != preparation.consequences.end() ? *found
                                                                : project::Consequence{.text = text});
  }
  return questions;
}

// The response has the output of builds and pulls, a null byte, and the result.
static Result<Json> read_job_response(const compose::Context& ctx,
                                      const std::function<Result<>(const client::BodySink&)>& send) {
  std::optional<std::string> result;
  TRYV(send([&](std::string_view data) {
    if (!result) {
      const size_t end = data.find('\0');
      if (ctx.progress == compose::ProgressMode::kText)
        std::fwrite(data.data(), 1, std::min(end, data.size()), stderr);
      if (end == data.npos) return true;
      data.remove_prefix(end + 1);
      result.emplace();
    }
    result->append(data);
    return true;
  }));
  if (!result) return fail(Code::kUnavailable, "the connection to the project's node has ended");
  TRY(Json json, parse_json(*result));
  if (bool_at(json, {"Absent"}))
    return fail(Code::kNotFound, compose::kAbsentResource, string_at(json, {"Error"}));
  if (find_at(json, {"Error"})) return fail(Code::kInvalid, string_at(json, {"Error"}));
  return json;
}

static std::string name_job_route(const std::string& node_id, const std::string& job) {
  return (node_id.empty() ? "/panal" : "/panal/nodes/" + node_id) + "/projects/" + job;
}

Result<Json> call_home(const compose::Context& ctx, const std::string& node_id, const std::string& job,
                       const std::string& request) {
  return read_job_response(ctx, [&](const client::BodySink& sink) {
    return ctx.client.stream("POST", name_job_route(node_id, job), sink, request);
  });
}

static Result<std::optional<project::Preparation>> request_rollback_plan(const compose::Context& ctx,
                                                                         uint64_t revision,
                                                                         project::PrepareRequest& request) {
  const client::ProjectApi api(ctx.client, request.project);
  const Result<client::ProjectInfo> info = api.inspect();
  if (!info && request.returns_data) return fail(info.error());
  if (!info || !info->home || info->home->node_id.empty()) return std::nullopt;
  TRY(client::HomeReleaseInfo current, api.read_release());
  TRY(client::HomeReleaseInfo target, api.read_release(std::to_string(revision)));
  if (target.release.content.empty()) return std::nullopt;
  TRY(const client::LocalNodeInfo local, ctx.client.swarm().local_node());
  request.target = std::move(target.release);
  request.current = std::move(current.release);
  request.kept_origins = std::move(current.origins);
  TRY(const Json response, call_home(ctx, info->home->node_id == local.node_id ? "" : info->home->node_id,
                                     "prepare", encode_json(request)));
  TRY(project::Preparation preparation, from_json<project::Preparation>(response));
  // A home of 0.22 takes the request for a deployment.
  return preparation.needs_upload ? std::nullopt : std::optional(std::move(preparation));
}

Result<std::optional<project::Preparation>> prepare_rollback(const compose::Context& ctx, uint64_t revision,
                                                             project::PrepareRequest request) {
  TRY(std::optional<project::Preparation> plan, request_rollback_plan(ctx, revision, request));
  if (!request.returns_data) return plan;
  if (!request.target)
    return fail(Code::kConflict, fmt::format("only containers at a project's home have checkpoints, and "
                                             "revision {} of {} has none: roll back without --data",
                                             revision, request.project));
  // A home of 0.22 ignores that part of the request.
  if (!plan || std::ranges::count(plan->data_changes, project::DataChange::Action::kReturn,
                                  &project::DataChange::action) == 0)
    return fail(Code::kConflict,
                "the project's node runs a release without checkpoints: roll back without --data");
  return plan;
}

Result<> HomeSession::upload(const std::vector<std::string>& paths) const {
  TRY(auto pipe, make_pipe());
  Result<> written;
  std::jthread writer([&, fd = std::move(pipe.second)] {
    written = write_all(fd.get(), request_.project + "\n");
    if (written) written = copy_->write_contents(paths, fd.get());
  });
  const Result<Json> response = read_job_response(ctx_, [&](const client::BodySink& sink) {
    return ctx_.client.upload("POST", name_job_route(node_id_, "upload"), pipe.first.get(), sink);
  });
  pipe.first.reset();
  writer.join();
  if (!response && response.error().is(client::kUnknownRoute))
    return fail(
        Code::kUnsupported, compose::kAbsentResource,
        "sending this much needs a later release on the project's node and on this manager: upgrade them");
  return response ? written : fail(response.error());
}

Result<project::Preparation> HomeSession::prepare() {
  for (int round = 0; round < kMaxPreparationRounds; ++round) {
    if (copy_) request_.source.tree = copy_->tree();
    // The repository's head is never an outdated copy, not even after a force push.
    if (const auto deployed = decode_json<project::ReleaseOrigin>(request_.current.origin);
        deployed && copy_ && checkout_)
      request_.source.tree->origin.time = std::max(checkout_->time, deployed->time);
    TRY(const Json response, call_home(ctx_, node_id_, "prepare", encode_json(request_)));
    TRY(project::Preparation preparation, from_json<project::Preparation>(response));
    if (preparation.needs_credentials)
      request_.credentials = dump(JsonObject{{"auths", client::load_all_credentials(ctx_.config)}});
    if (preparation.needs_upload) {
      TRY(copy_, checkout_ ? LocalCopy::read(location_, *checkout_) : LocalCopy::read(location_));
      request_.source.environment.reset();
    } else if (preparation.needed_files.empty()) {
      return preparation;
    } else if (copy_) {
      TRY(const auto large,
          copy_->add_contents(preparation.needed_files, request_.is_dry_run ? SIZE_MAX : kMaxInlineBytes));
      if (!large.empty()) TRYV(upload(large));
    } else {
      return fail(Code::kNotFound, "the node has lost its copy of " + join(preparation.needed_files, ", "));
    }
  }
  return fail(Code::kInternal, "the project's node keeps asking for more files");
}

}  // namespace panal::deploy
