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
      path_(node_id.empty() ? "/panal/projects/prepare" : "/panal/nodes/" + node_id + "/projects/prepare"),
      request_(std::move(request)) {}

// The response has the output of builds and pulls, a null byte, and the result.
Result<home::Preparation> HomeSession::send() const {
  std::optional<std::string> result;
  const auto receive = [&](std::string_view data) {
    if (!result) {
      const size_t end = data.find('\0');
      if (ctx_.progress == compose::ProgressMode::kText)
        std::fwrite(data.data(), 1, std::min(end, data.size()), stderr);
      if (end == data.npos) return true;
      data.remove_prefix(end + 1);
      result.emplace();
    }
    result->append(data);
    return true;
  };
  TRYV(ctx_.client.stream("POST", path_, receive, encode_json(request_)));
  if (!result) return fail(Code::kUnavailable, "the connection to the project's node has ended");
  TRY(const Json json, parse_json(*result));
  if (bool_at(json, {"Absent"}))
    return fail(Code::kNotFound, compose::kAbsentResource, string_at(json, {"Error"}));
  if (find_at(json, {"Error"})) return fail(Code::kInvalid, string_at(json, {"Error"}));
  return from_json<home::Preparation>(json);
}

Result<home::Preparation> HomeSession::prepare() {
  for (int round = 0; round < kMaxPreparationRounds; ++round) {
    if (copy_) request_.upload = copy_->upload();
    TRY(home::Preparation preparation, send());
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
