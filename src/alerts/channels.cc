#include "alerts/channels.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "base/terminal_text.h"
#include "image/url.h"

namespace panal {

static constexpr size_t kMaxAlertUrlBytes = 2048, kMaxRecipients = 10;
// These leave room for a heading. Discord accepts 2,000 characters. The next limits are Slack's 4,000
// characters for one message, and 4,096 for ntfy and Telegram.
static constexpr size_t kMaxDiscordTextBytes = 1950, kMaxAlertTextBytes = 3500;

static constexpr std::array<std::string_view, 5> kHttpAlertFormats = {"webhook", "ntfy", "slack", "discord",
                                                                      "telegram"};

static std::string replace_characters(std::string_view text,
                                      const std::map<char, std::string_view>& replacements) {
  std::string out;
  for (const char& c : text) {
    const auto replacement = replacements.find(c);
    out += replacement == replacements.end() ? std::string_view(&c, 1) : replacement->second;
  }
  return out;
}

// ---- Validation

static bool is_visible_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

// Returns the URL with its scheme in lower case, and with each "@" in its credentials encoded for libcurl.
static Result<std::string> parse_alert_url(std::string_view text,
                                           std::initializer_list<std::string_view> schemes,
                                           std::string_view example) {
  text = trim(text);
  const size_t scheme_end = text.find("://");
  const std::string scheme = scheme_end == text.npos ? "" : lower(text.substr(0, scheme_end));
  if (text.size() > kMaxAlertUrlBytes || !is_visible_ascii(text))
    return fail(Code::kInvalid, "invalid URL: it must have at most 2048 ASCII characters, and no spaces");
  if (std::ranges::count(schemes, scheme) == 0 || !endpoint_of(text))
    return fail(Code::kInvalid,
                fmt::format("invalid URL: expected one such as {}, with any special characters "
                            "in its password percent-encoded",
                            example));
  const std::string userinfo = userinfo_of(text);
  return scheme + "://" + replace_characters(userinfo, {{'@', "%40"}}) +
         std::string(text.substr(scheme_end + 3 + userinfo.size()));
}

Result<std::string> parse_heartbeat_url(std::string_view text) {
  return parse_alert_url(text, {"http", "https"}, "https://HOST/PATH");
}

std::string public_part_of(std::string_view url) {
  return url.empty() ? "" : std::string(url.substr(0, url.find("://") + 3)) + authority_of(url);
}

static std::string detect_format(const std::string& url) {
  if (url.starts_with("smtp")) return "mail";
  const std::string host = endpoint_of(url)->host, address = redacted_url(url);
  if (host.contains("ntfy")) return "ntfy";
  if (host == "api.telegram.org") return "telegram";
  const std::string dotted_host = "." + host;
  if ((dotted_host.ends_with(".discord.com") || dotted_host.ends_with(".discordapp.com")) &&
      !address.ends_with("/slack"))
    return "discord";
  // The others are the addresses of Mattermost and Rocket.Chat, and Discord's compatible one.
  return host == "hooks.slack.com" || address.contains("/hooks/") || address.ends_with("/slack") ? "slack"
                                                                                                 : "webhook";
}

static bool is_mail_address(const std::string& address) {
  return address.size() <= 254 && is_visible_ascii(address) &&
         address.find_first_of("<>,;\"()\\") == address.npos && std::ranges::count(address, '@') == 1 &&
         !address.starts_with('@') && !address.ends_with('@');
}

static Result<> complete_mail_channel(AlertChannel& channel) {
  if (channel.to.empty() || channel.to.size() > kMaxRecipients)
    return fail(Code::kInvalid, "mail needs --to with one to ten addresses");
  // Many servers accept only the login as the sender.
  const std::string login = url_decode(split(userinfo_of(channel.url), ':').front());
  if (channel.from.empty()) channel.from = is_mail_address(login) ? login : channel.to.front();
  if (!is_mail_address(channel.from) || !std::ranges::all_of(channel.to, is_mail_address))
    return fail(Code::kInvalid, "invalid mail address: use NAME@DOMAIN, without a display name");

  if (channel.url.ends_with('/')) channel.url.pop_back();
  if (channel.url.find_first_of("/?#", channel.url.find("://") + 3) != channel.url.npos)
    return fail(Code::kInvalid,
                "invalid URL: use smtp://USER:PASSWORD@HOST:PORT, and --to for the recipient");
  const std::string authority = authority_of(channel.url);
  if (!authority.contains(':') || authority.ends_with(']'))
    channel.url += channel.url.starts_with("smtps:") ? ":465" : channel.url.contains('@') ? ":587" : ":25";
  return {};
}

// Telegram prefers the parameters in the URL to those in the body, so the text of a copied example must go.
static Result<> complete_telegram_channel(AlertChannel& channel) {
  const size_t mark = channel.url.find('?');
  std::vector<std::string> parameters;
  if (mark != std::string::npos) parameters = split(channel.url.substr(mark + 1), '&');
  std::erase_if(parameters, [](const std::string& parameter) {
    return parameter.starts_with("text=") || parameter.starts_with("parse_mode=");
  });
  const auto is_chat = [](const std::string& parameter) { return parameter.starts_with("chat_id="); };
  if (!lower(redacted_url(channel.url)).ends_with("/sendmessage") ||
      std::ranges::none_of(parameters, is_chat))
    return fail(Code::kInvalid,
                "invalid URL: use https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT");
  channel.url = channel.url.substr(0, mark + 1) + join(parameters, "&");
  return {};
}

Result<AlertChannel> parse_alert_channel(AlertChannel request) {
  AlertChannel channel{
      .format = lower(request.format), .from = std::move(request.from), .to = std::move(request.to)};
  TRY(channel.url, parse_alert_url(request.url, {"http", "https", "smtp", "smtps"},
                                   "https://HOST/PATH or smtp://USER:PASSWORD@HOST"));
  if (channel.format.empty()) channel.format = detect_format(channel.url);
  if (channel.url.starts_with("smtp")) {
    if (channel.format != "mail") return fail(Code::kInvalid, "an smtp URL needs the format mail");
    TRYV(complete_mail_channel(channel));
  } else if (std::ranges::count(kHttpAlertFormats, std::string_view(channel.format)) == 0) {
    return fail(Code::kInvalid,
                "the format of an HTTP URL must be webhook, ntfy, slack, discord or telegram");
  } else if (!channel.to.empty() || !channel.from.empty()) {
    return fail(Code::kInvalid, "--to and --from apply only to an smtp URL");
  } else if (channel.format == "telegram") {
    TRYV(complete_telegram_channel(channel));
  }
  return channel;
}

// ---- Formats

static std::string_view status_label(const AlertMessage& message) {
  using enum AlertMessage::Status;
  return message.status == kFiring ? "Problem" : message.status == kResolved ? "Resolved" : "Test";
}

// A header has one line of ASCII, in which no "=?" may start an encoded word.
static std::string subject_line(const AlertMessage& message) {
  std::string subject = fmt::format("[Panal] {}: {}", status_label(message), message.title.substr(0, 150));
  std::ranges::replace_if(subject, [](char c) { return c < ' ' || c >= 0x7f || c == '='; }, '?');
  return subject;
}

static std::string format_alert_time(WallTime time, const char* format) {
  const time_t seconds = time.time_since_epoch() / 1s;
  std::tm parts{};
  std::array<char, 64> text{};
  ::gmtime_r(&seconds, &parts);
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

std::string shorten_text(std::string_view text, size_t max_bytes) {
  if (text.size() <= max_bytes) return std::string(text);
  while (max_bytes > 0 && (static_cast<uint8_t>(text[max_bytes]) & 0xc0) == 0x80) --max_bytes;
  return std::string(text.substr(0, max_bytes)) + " ...";
}

// The problems get about `budget_bytes`. A command is never cut, because it could then do something else.
static std::string plain_text(const AlertMessage& message, size_t budget_bytes) {
  std::string text;
  uint64_t omitted = message.omitted_count;
  if (message.status != AlertMessage::Status::kFiring || message.problems.empty())
    text = fmt::format("{}: {}\n\n", status_label(message), message.title);
  const bool is_resolved = message.status == AlertMessage::Status::kResolved;
  for (const Problem& problem : message.problems) {
    const std::string summary =
        problem.node.empty() ? problem.message : problem.node + ": " + problem.message;
    std::string part = is_resolved ? "Ended: " + problem.message : summary + "\nFix: " + problem.fix + "\n";
    if (!problem.commands.empty() && problem.remedy == Remedy::kStartNode)
      part += "Only if " + (problem.node.empty() ? "the managers" : problem.node) + " will not return:\n";
    if (!problem.commands.empty() && !problem.run_on.empty()) part += "On " + problem.run_on + ":\n";
    for (const std::string& command : problem.commands) part += "  " + command + "\n";
    if (text.size() + part.size() <= budget_bytes)
      text += part + "\n";
    else if (text.empty())
      text = shorten_text(summary, budget_bytes) + "\n\"panal doctor\" shows the fix.\n\n";
    else
      ++omitted;
  }
  if (omitted > 0)
    text += is_resolved ? fmt::format("{} more have ended.\n", omitted)
                        : fmt::format("\"panal doctor\" lists {} more.\n", omitted);
  if (is_resolved && !message.problems.empty()) text += "Other problems of the same alert remain.\n";
  text +=
      fmt::format("Since {}. Sent by {}.\n", format_alert_time(message.since, "%F %R UTC"), message.sender);
  return to_utf8(escape_control_characters(text));
}

// The limit applies after the replacements, which can multiply the size.
static std::string fit_text(const AlertMessage& message, size_t max_bytes,
                            const std::map<char, std::string_view>& replacements) {
  for (size_t budget_bytes = max_bytes;; budget_bytes = budget_bytes * 9 / 10) {
    std::string text = replace_characters(plain_text(message, budget_bytes), replacements);
    if (text.size() <= max_bytes || budget_bytes == 0) return text;
  }
}

// In a code block, no chat interprets mentions, links or markup.
static std::string slack_body(const AlertChannel& channel, const AlertMessage& message) {
  const bool is_discord = redacted_url(channel.url).ends_with("/slack");
  const std::string text = fit_text(message, is_discord ? kMaxDiscordTextBytes : kMaxAlertTextBytes,
                                    {{'&', "&amp;"}, {'<', "&lt;"}, {'>', "&gt;"}, {'`', "'"}});
  return dump(JsonObject{{"text", fmt::format("*Panal: {}*\n```\n{}```", status_label(message), text)}});
}

static std::string discord_body(const AlertMessage& message) {
  const std::string text = fit_text(message, kMaxDiscordTextBytes, {{'`', "'"}});
  JsonObject no_mentions;
  no_mentions["parse"] = JsonArray();
  JsonObject body;
  body["content"] = fmt::format("**Panal: {}**\n```\n{}```", status_label(message), text);
  body["allowed_mentions"] = std::move(no_mentions);
  return dump(body);
}

static std::string telegram_body(const AlertMessage& message) {
  const std::string text =
      fit_text(message, kMaxAlertTextBytes, {{'&', "&amp;"}, {'<', "&lt;"}, {'>', "&gt;"}});
  JsonObject body;
  body["text"] = fmt::format("<b>Panal: {}</b>\n<pre>{}</pre>", status_label(message), text);
  body["parse_mode"] = "HTML";
  return dump(body);
}

static std::string json_alert_body(const AlertChannel& channel, const AlertMessage& message) {
  if (channel.format == "slack") return slack_body(channel, message);
  if (channel.format == "discord") return discord_body(message);
  return channel.format == "telegram" ? telegram_body(message) : encode_json(message);
}

static std::string mail_body(const AlertChannel& channel, const AlertMessage& message) {
  const std::string mail = fmt::format(
      "From: Panal <{}>\nTo: {}\nSubject: {}\nDate: {}\nMessage-ID: <{}.{}.{}>\nAuto-Submitted: "
      "auto-generated\n"
      "MIME-Version: 1.0\nContent-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: 8bit\n\n{}",
      channel.from, join(channel.to, ",\n "), subject_line(message),
      format_alert_time(message.time, "%a, %d %b %Y %T +0000"), message.id, name_of(message.status),
      channel.from, fit_text(message, kMaxAlertTextBytes, {}));
  return replace_characters(mail, {{'\n', "\r\n"}});
}

HttpClientRequest make_alert_request(const AlertChannel& channel, const AlertMessage& message) {
  HttpClientRequest request{.method = "POST", .url = channel.url, .response_timeout = 20s};
  if (channel.format == "mail") {
    request.method = "GET";
    request.body = mail_body(channel, message);
    request.skip_proxy = true;
    request.mail_from = channel.from;
    request.mail_to = channel.to;
  } else if (channel.format == "ntfy") {
    const bool is_firing = message.status == AlertMessage::Status::kFiring;
    request.headers = {{"Content-Type", "text/plain; charset=utf-8"},
                       {"Title", subject_line(message)},
                       {"Priority", is_firing ? "high" : "default"},
                       {"Tags", is_firing ? "warning" : "white_check_mark"}};
    request.body = fit_text(message, kMaxAlertTextBytes, {});
  } else {
    request.headers = {{"Content-Type", "application/json"}};
    request.body = json_alert_body(channel, message);
  }
  // Otherwise, Discord also reports success for a message that it has not saved.
  if (channel.format == "discord" && !channel.url.contains("wait="))
    request.url = add_query(channel.url, "wait", "true");
  return request;
}

}  // namespace panal
