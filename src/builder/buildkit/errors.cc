#include "builder/buildkit/errors.h"

#include "base/json.h"
#include "base/text.h"
#include "buildkit.pb.h"

namespace panal {

// An error travels in HTTP/2 trailers, where clients accept 64 KiB for each value. The message is
// percent-encoded, and the source is encoded with base64 twice.
static constexpr size_t kMaxMessageBytes = 8 << 10;
static constexpr size_t kMaxSourceBytes = 24 << 10;

// Removes the middle of a long message. The message may quote a long script, and its end has the exit code.
static std::string truncate_message(const std::string& message) {
  constexpr size_t kKeep = kMaxMessageBytes / 2;
  if (message.size() <= kMaxMessageBytes) return message;
  return message.substr(0, kKeep) + " ... " + message.substr(message.size() - kKeep);
}

// Returns the Dockerfile to send with an error in the lines `first` to `last`. Clients show only a few lines
// around the error, so in a long file the earlier lines are emptied, which keeps the line numbers, and the
// later ones are dropped.
static std::string source_around(const std::string& text, int first, int last) {
  constexpr int kContextLines = 5;
  if (text.size() <= kMaxSourceBytes) return text;
  std::string out;
  int line_number = 0;
  for (const auto& line : split(text, '\n')) {
    if (++line_number > last + kContextLines) break;
    if (line_number >= first - kContextLines) out += line;
    out += '\n';
  }
  return out;
}

RpcStatus to_rpc_error(const Error& error) {
  return {kBuildKitErrorCode, to_utf8(truncate_message(error.message)), ""};
}

std::string buildkit_message(const BuildFailure& failure) {
  if (failure.exit_code != 0)
    return "process \"" + failure.command +
           "\" did not complete successfully: exit code: " + std::to_string(failure.exit_code);
  if (failure.is_syntax_error)
    return "dockerfile parse error on line " + std::to_string(failure.line) + ": " + failure.detail;
  return failure.detail;
}

RpcStatus build_failure_status(const BuildFailure& failure, const DockerfileText& source) {
  RpcStatus status = to_rpc_error({failure.error.code, buildkit_message(failure)});
  if (failure.line == 0) return status;
  const int last_line = source.last_line_of(failure.line);
  const std::string excerpt = source_around(source.text, failure.line, last_line);
  // The excerpt would not fit into the trailer, so the client gets only the message.
  if (excerpt.size() > kMaxSourceBytes) return status;

  const JsonObject range{{"start", JsonObject{{"line", failure.line}}},
                         {"end", JsonObject{{"line", last_line}}}};
  const JsonObject info{{"filename", source.name}, {"data", base64_encode(excerpt)}};
  buildkit::Failure details;
  details.set_code(status.status);
  details.set_message(status.message);
  buildkit::Any& location = *details.add_details();
  location.set_type_url("github.com/moby/buildkit/errdefs.Source+json");
  location.set_value(dump(JsonObject{{"info", info}, {"ranges", JsonArray{range}}}));
  status.details = details.SerializeAsString();
  return status;
}

}  // namespace panal
