#include "cli/deploy/home_session.h"

#include <unistd.h>

#include "cli/command/session.h"
#include "client/credentials.h"
#include "compose/absent_resource.h"

namespace panal::deploy {

// Each level of `include` takes one.
static constexpr int kMaxPreparationRounds = 100;

Result<> ask_to_continue(const std::vector<std::string>& statements) {
  if (!::isatty(STDIN_FILENO))
    return fail(Code::kInvalid,
                join(statements, "\n") + "\nNothing was changed. To deploy all the same, add --yes.");
  for (const std::string& statement : statements) cli::print_escaped_line(statement);
  return cli::confirm("Continue?") ? Result<>{} : fail(Code::kCancelled, "Nothing was changed.");
}

HomeSession::HomeSession(const compose::Context& ctx, compose::ProjectLocation location,
                         const std::string& node_id, home::PrepareRequest request, Ask ask,
                         const Checkout* checkout)
    : ctx_(ctx),
      ask_(std::move(ask)),
      checkout_(checkout),
      location_(std::move(location)),
      node_id_(node_id),
      request_(std::move(request)) {}

// The response has the output of builds and pulls, a null byte, and the result.
Result<Json> call_home(const compose::Context& ctx, const std::string& node_id, const std::string& job,
                       const std::string& request) {
  std::optional<std::string> result;
  const auto receive = [&](std::string_view data) {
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
  };
  const std::string prefix = node_id.empty() ? "/panal" : "/panal/nodes/" + node_id;
  TRYV(ctx.client.stream("POST", prefix + "/projects/" + job, receive, request));
  if (!result) return fail(Code::kUnavailable, "the connection to the project's node has ended");
  TRY(Json json, parse_json(*result));
  if (bool_at(json, {"Absent"}))
    return fail(Code::kNotFound, compose::kAbsentResource, string_at(json, {"Error"}));
  if (find_at(json, {"Error"})) return fail(Code::kInvalid, string_at(json, {"Error"}));
  return json;
}

Result<home::Preparation> HomeSession::prepare() {
  for (int round = 0; round < kMaxPreparationRounds; ++round) {
    if (copy_) request_.upload = copy_->upload();
    TRY(const Json response, call_home(ctx_, node_id_, "prepare", encode_json(request_)));
    TRY(home::Preparation preparation, from_json<home::Preparation>(response));
    if (request_.edit && !preparation.needed_files.empty())
      return fail(Code::kNotFound, "the node has lost its copy of " + join(preparation.needed_files, ", "));
    if (preparation.needs_upload) {
      TRY(copy_,
          checkout_ ? LocalCopy::read(location_, *checkout_, request_.current) : LocalCopy::read(location_));
      request_.environment.reset();
    } else if (!preparation.needed_files.empty() && copy_) {
      TRYV(copy_->add_contents(preparation.needed_files));
    } else if (preparation.needs_credentials) {
      request_.credentials = dump(JsonObject{{"auths", client::load_all_credentials(ctx_.config)}});
    } else if (!preparation.questions.empty() && !request_.is_dry_run) {
      TRYV(ask_(preparation.questions));
      std::ranges::move(preparation.questions, std::back_inserter(request_.accepted));
    } else {
      return preparation;
    }
  }
  return fail(Code::kInternal, "the project's node keeps asking for more files");
}

}  // namespace panal::deploy
