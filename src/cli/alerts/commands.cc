// Implements `panal alerts`, which sends the problems that `panal doctor` knows to a chat, a phone or a
// mailbox.
#include <fmt/core.h>
#include <unistd.h>

#include "base/text_encoding.h"
#include "cli/command/session.h"
#include "cli/command/tables.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/terminal/terminal.h"
#include "client/backups.h"

namespace panal::cli {

namespace {

constexpr Flag kAlertChannelFlags[] = {
    {"from", 0, FlagType::kString,
     "Sender of the mail (default: the login if it is an address, or the first recipient)"},
    {"to", 0, FlagType::kCommaList, "Recipient of the mail"},
    {"type", 0, FlagType::kString,
     "Format of the messages: webhook, ntfy, slack, discord, telegram or mail (default: from the URL)"},
};
constexpr Flag kAlertListFlags[] = {
    {"format", 0, FlagType::kString, "Format the output with \"table\", \"json\" or a Go template"},
    {"quiet", 'q', FlagType::kBool, "Show only IDs"}};

// "-" reads the URL from stdin, which keeps its secret out of the shell's history.
Result<std::string> url_argument(const Args& args) {
  if (args.positional[0] != "-") return to_utf8(args.positional[0]);
  TRY(const std::string line,
      decode_text_file(prompt_line(::isatty(0) ? "Enter the URL: " : "", /*hide_input=*/true)));
  return to_utf8(line);
}

Result<int> add_alert_channel(Session& session) {
  const Args& args = session.args;
  TRY(std::string url, url_argument(args));
  TRY(const AlertChannel channel,
      client::AlertApi(session.client)
          .add({"", std::move(url), args.get("type"), args.get("from"), args.get_list("to")}));
  print_error(fmt::format("A test message in the format {} has gone to {}.", channel.format, channel.url));
  print_escaped_line(channel.id);
  return 0;
}

JsonObject channel_row(const std::string& id, const std::string& type, const std::string& destination,
                       const std::string& state) {
  return {{"Destination", destination}, {"ID", id}, {"State", state}, {"Type", type}};
}

// Returns the exit code 1 if a channel fails.
Result<int> print_channels(const Session& session, const AlertStatus& status) {
  std::vector<JsonObject> rows;
  bool has_failed = !status.heartbeat_error.empty();
  const auto state_of = [&status](const std::string& error) -> std::string {
    if (status.is_rehearsal) return "off in a rehearsal";
    return error.empty() ? "ok" : "failing: " + error;
  };
  for (const auto& [channel, error, queued] : status.channels) {
    has_failed |= !error.empty();
    rows.push_back(channel_row(
        channel.id, channel.format,
        channel.to.empty() ? channel.url : join(channel.to, ",") + " via " + channel.url, state_of(error)));
  }
  if (!status.heartbeat.empty())
    rows.push_back(channel_row("heartbeat", "heartbeat", status.heartbeat,
                               status.is_heartbeat_paused && !status.is_rehearsal
                                   ? "paused until \"panal backup resume\""
                                   : state_of(status.heartbeat_error)));
  const ListSpec list_spec{
      .go_type = "*alerts.channelContext",
      .columns = {{"ID", "ID"}, {"TYPE", "Type"}, {"DESTINATION", "Destination"}, {"STATE", "State"}}};
  TRYV(print_list(session, list_spec, rows));
  return has_failed ? 1 : 0;
}

Result<int> list_alert_channels(Session& session) {
  TRY(const AlertStatus status, client::AlertApi(session.client).status());
  TRYV(print_channels(session, status));
  if (!session.args.has("format") && !session.args.get_bool("quiet"))
    for (const std::string& title : status.open) print_escaped_line("Open: " + title);
  return 0;
}

Result<int> test_alert_channels(Session& session) {
  TRY(const AlertStatus status, client::AlertApi(session.client).test());
  return print_channels(session, status);
}

Result<int> remove_alert_channels(Session& session) {
  const client::AlertApi api(session.client);
  for (const std::string& id : session.args.positional) {
    TRYV(id == "heartbeat" ? api.remove_heartbeat() : api.remove(id));
    print_escaped_line(id);
  }
  return 0;
}

Result<int> set_heartbeat(Session& session) {
  TRY(const std::string url, url_argument(session.args));
  TRYV(client::AlertApi(session.client).set_heartbeat(url));
  print_escaped_line("The URL has responded, and is now requested every minute.");
  return 0;
}

Result<int> set_alert_delay(Session& session) {
  const client::AlertApi api(session.client);
  if (!session.args.positional.empty()) TRYV(api.set_delay(session.args.positional[0]));
  TRY(const AlertStatus status, api.status());
  print_escaped_line(format_go_duration(Duration(status.delay_ns)));
  return 0;
}

}  // namespace

CommandTable alert_commands() {
  static const Command kCommands[] = {
      {"alerts add",
       "",
       "URL",
       "Send problems to a webhook, ntfy, Slack, Discord, Telegram or mail",
       {kAlertChannelFlags},
       add_alert_channel},
      {"alerts heartbeat",
       "",
       "URL",
       "Request a URL every minute, so that an outside service notices silence",
       {},
       set_heartbeat},
      {"alerts ls",
       "alerts list",
       "",
       "List the channels and the open alerts",
       {kAlertListFlags},
       list_alert_channels},
      {"alerts test", "", "", "Send a test message to every channel", {kAlertListFlags}, test_alert_channels},
      {"alerts rm",
       "alerts remove",
       "ID [ID...]",
       "Remove channels or the heartbeat",
       {},
       remove_alert_channels},
      {"alerts delay",
       "",
       "[DURATION]",
       "Show or set how long a problem must last before it is sent",
       {},
       set_alert_delay},
  };
  return kCommands;
}

}  // namespace panal::cli
