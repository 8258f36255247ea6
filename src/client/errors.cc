#include "client/errors.h"

#include <algorithm>

#include "base/json_path.h"
#include "base/text.h"

namespace panal::client {

namespace {

struct KnownMessage {
  std::string_view text;
  const ErrorReason* reason;
};

// The first match wins. The Docker CLI looks for the same texts.
constexpr KnownMessage kKnownMessages[] = {
    {"No such image", &kImageNotFound},
    {"is not a swarm manager", &kNotSwarmManager},
    {"specify one with --advertise-addr", &kDaemonResponse},  // Callers must not add this hint again.
    {"could not choose an IP address", &kAmbiguousAddress},
    {"executable file not found", &kCommandNotFound},
    {"no such file or directory", &kCommandNotFound},
    {"system cannot find the file specified", &kCommandNotFound},
    {"permission denied", &kCommandNotExecutable},
    {"is a directory", &kCommandNotExecutable},
    {"page not found", &kUnknownRoute},
};

const ErrorReason* reason_for_message(const std::string& message) {
  for (const KnownMessage& known : kKnownMessages)
    if (message.contains(known.text)) return known.reason;
  return &kDaemonResponse;
}

Code code_for_status(int status) {
  switch (status) {
    case 404:
      return Code::kNotFound;
    case 409:
      return Code::kConflict;
    case 501:
      return Code::kUnsupported;
    case 503:
      return Code::kUnavailable;
    default:
      return status >= 500 ? Code::kInternal : Code::kInvalid;
  }
}

// Replaces "docker" with "panal" in the quoted commands that a message suggests, such as "docker swarm init".
std::string suggest_panal_commands(std::string text) {
  constexpr std::string_view kProgram = "docker";
  for (const std::string_view command : {"docker swarm ", "docker login", "docker info"})
    for (size_t at = text.find(command, 1); at != std::string::npos; at = text.find(command, at + 1))
      if (text[at - 1] == '"' || text[at - 1] == '\'') text.replace(at, kProgram.size(), "panal");
  return text;
}

}  // namespace

bool is_daemon_response(const Error& error) {
  return error.is(kDaemonResponse) || std::ranges::any_of(kKnownMessages, [&](const KnownMessage& known) {
           return error.is(*known.reason);
         });
}

bool is_refusal(const Error& error) {
  return is_daemon_response(error) &&
         (error.code == Code::kNotFound || error.code == Code::kUnsupported || error.code == Code::kInvalid);
}

std::string extract_error_message(const std::string& body) {
  const auto json = parse_json(body);
  const std::string message = json ? string_at(*json, {"message"}) : "";
  return message.empty() ? std::string(trim(body)) : message;
}

Error make_daemon_error(int status, const std::string& message, bool docker_wording) {
  std::string text = message.empty() ? "the daemon returned HTTP status " + std::to_string(status) : message;
  if (!docker_wording) text = suggest_panal_commands(std::move(text));
  return {code_for_status(status), "Error response from daemon: " + text, reason_for_message(message)};
}

std::string parse_max_api_version(const std::string& message) {
  constexpr std::string_view kMarker = "Maximum supported API version is ";
  const size_t position = message.find(kMarker);
  return position == message.npos ? "" : std::string(trim(message.substr(position + kMarker.size())));
}

}  // namespace panal::client
