#include "alerts/redaction.h"

#include <algorithm>

#include "alerts/channels.h"
#include "base/terminal_text.h"
#include "base/text.h"
#include "image/url.h"

namespace panal {

// Shorter values, such as "true" or "5432", are too common in ordinary text.
static constexpr size_t kMinHiddenBytes = 6;
// A line of a mail may have 998 bytes.
static constexpr size_t kMaxProblemTextBytes = 800, kMaxProblemCommands = 5;
static constexpr size_t kMaxQuotedResponseBytes = 250;

static void hide_value(std::string& text, const std::string& value) {
  if (value.empty()) return;
  for (size_t at = text.find(value); at != text.npos; at = text.find(value, at + 3))
    text.replace(at, value.size(), "***");
}

std::vector<std::string> find_confidential_values(const Store& store) {
  std::vector<std::string> values;
  for (const auto& [id, secret] : store.secrets)
    for (const std::string& line : split(secret.data, '\n')) values.emplace_back(trim(line));
  const auto add_environment = [&values](const ServiceSpec& spec) {
    for (const std::string& variable : spec.task.container.env)
      if (variable.contains('=')) values.push_back(variable.substr(variable.find('=') + 1));
  };
  for (const auto& [id, service] : store.services) {
    add_environment(service.spec);
    if (service.previous) add_environment(*service.previous);
  }
  // A value may contain another.
  std::ranges::sort(values, std::greater(), &std::string::size);
  return values;
}

// A command line in quotes becomes the name of a program, which the runtime's error repeats with its
// arguments. The text may be cut anywhere.
static void hide_program_arguments(std::string& text) {
  constexpr std::string_view kOpening = "exec: \"", kClosing = "\": ";
  const size_t opening = text.find(kOpening);
  if (opening == text.npos) return;
  const size_t name = opening + kOpening.size();
  const size_t name_end = std::min(text.find_first_of(" \t=,\"", name), text.find("://", name));
  if (name_end == text.npos || std::string_view(text).substr(name_end).starts_with(kClosing)) return;
  text.replace(name_end, text.npos, " ***\": no program has this name, which includes arguments.");
}

Problem redact_problem(Problem problem, const std::vector<std::string>& values) {
  const auto redact = [&](std::string& text) {
    for (const std::string& value : values) {
      if (value.size() < kMinHiddenBytes || problem.object.contains(value) || problem.node.contains(value))
        continue;
      hide_value(text, value);
    }
    text = to_utf8(text.substr(0, kMaxProblemTextBytes));
  };
  hide_program_arguments(problem.message);
  redact(problem.message);
  // Panal writes the fix and the commands from names, which must stay usable.
  problem.fix = to_utf8(problem.fix.substr(0, kMaxProblemTextBytes));
  if (problem.commands.size() > kMaxProblemCommands ||
      std::ranges::any_of(problem.commands,
                          [](const std::string& command) { return command.size() > kMaxProblemTextBytes; }))
    problem.commands = {"panal doctor"};
  return problem;
}

// Returns the forms in which a server may repeat the URL's credentials, path and query, the longest first.
static std::vector<std::string> find_url_secrets(const std::string& url) {
  const std::string userinfo = userinfo_of(url);
  const size_t colon = std::min(userinfo.find(':'), userinfo.size());
  const std::string user = url_decode(userinfo.substr(0, colon));
  const std::string password = url_decode(userinfo.substr(std::min(colon + 1, userinfo.size())));
  const std::string path = redacted_url(url).substr(public_part_of(url).size());

  std::vector<std::string> parts{user};
  for (const std::string& segment : split(path, '/'))
    for (const std::string& part : split(segment, ':')) parts.push_back(part);
  if (const size_t mark = url.find('?'); mark != std::string::npos)
    for (const std::string& parameter : split(url.substr(mark + 1), '&'))
      parts.push_back(parameter.contains('=') ? parameter.substr(parameter.find('=') + 1) : parameter);

  std::vector<std::string> secrets{password};
  if (path.size() > 1) secrets.push_back(path);
  // These are HTTP's Basic scheme, and SMTP's LOGIN and PLAIN.
  if (!userinfo.empty())
    secrets.insert(secrets.end(), {base64_encode(user + ':' + password), base64_encode(password),
                                   base64_encode('\0' + user + '\0' + password)});
  for (const std::string& part : parts)
    if (part.size() >= kMinHiddenBytes) secrets.insert(secrets.end(), {part, url_decode(part)});
  std::ranges::sort(secrets, std::greater(), &std::string::size);
  return secrets;
}

std::string quote_response(std::string text, const std::string& url) {
  for (const std::string& secret : find_url_secrets(url)) hide_value(text, secret);
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
  return shorten_text(escape_control_characters(to_utf8(trim(text))), kMaxQuotedResponseBytes);
}

}  // namespace panal
