#include "alerts/channels.h"

#include "alerts/redaction.h"
#include "base/json.h"

namespace panal {

TEST_CASE("alert channels: the format follows from the URL") {
  const auto format_of = [](const char* url) { return parse_alert_channel({.url = url})->format; };
  CHECK(format_of("HTTPS://ntfy.sh/ops") == "ntfy");
  CHECK(format_of("https://hooks.slack.com/services/a") == "slack");
  CHECK(format_of("https://discord.com/api/webhooks/1/a/slack") == "slack");
  CHECK(format_of("https://example.org/ntfy") == "webhook");
  CHECK(parse_alert_channel({.url = "smtp://a:b@mail/", .to = {"a@b"}})->url == "smtp://a:b@mail:587");
  CHECK(!parse_alert_channel({.url = "smtp://mail", .to = {"a@b>\r\nBcc: c"}}));
  CHECK(!parse_alert_channel({.url = "file:///etc/passwd"}));
  CHECK(public_part_of("https://ana:secret@host:8443/topic?token=secret") == "https://host:8443");
}

TEST_CASE("alert channels: a login that is an address is the default sender") {
  const auto channel = parse_alert_channel({.url = "smtp://me@example.org:p@ss@mail", .to = {"a@b"}});
  REQUIRE(channel.has_value());
  CHECK(channel->url == "smtp://me%40example.org:p%40ss@mail:587");
  CHECK(channel->from == "me@example.org");
  CHECK(parse_alert_channel({.url = channel->url, .from = "c@d", .to = {"a@b"}})->from == "c@d");
  for (const char* url : {"smtp://mail", "smtp://me:p@ss@mail", "smtp://me%0a@example.org:pass@mail"})
    CHECK(parse_alert_channel({.url = url, .to = {"a@b"}})->from == "a@b");
}

TEST_CASE("alert channels: the URLs of Discord and Telegram work as copied") {
  const AlertMessage message{
      .problems = std::vector<Problem>(10, Problem{.message = "<b>`" + std::string(700, 'a')})};
  const auto discord = parse_alert_channel({.url = "https://ptb.discord.com/api/webhooks/1/a?thread_id=2"});
  REQUIRE(discord.has_value());
  const HttpClientRequest request = make_alert_request(*discord, message);
  CHECK(request.url == discord->url + "&wait=true");
  CHECK(request.body.contains(R"("allowed_mentions":{"parse":[]})"));
  const std::string content = str(parse_json(request.body)->at("content"));
  CHECK(content.contains("<b>'a"));
  CHECK(content.size() <= 2000);
  CHECK(parse_alert_channel({.url = "https://notdiscord.com/api/webhooks/1/a"})->format == "webhook");

  const std::string bot = "https://api.telegram.org/bot1:a";
  const auto telegram =
      parse_alert_channel({.url = bot + "/sendMessage?text=Hi&chat_id=-5&parse_mode=Markdown"});
  REQUIRE(telegram.has_value());
  CHECK(telegram->url == bot + "/sendMessage?chat_id=-5");
  const std::string text = str(parse_json(make_alert_request(*telegram, message).body)->at("text"));
  CHECK(text.contains("<pre>&lt;b&gt;`a"));
  CHECK(text.size() <= 4096);
  CHECK(!parse_alert_channel({.url = bot + "/sendMessage"}));
  CHECK(!parse_alert_channel({.url = bot + "/getUpdates?chat_id=-5"}));
}

TEST_CASE("alert channels: a message fits its service") {
  const AlertChannel discord{.url = "https://discord.com/api/webhooks/1/a/slack", .format = "slack"};
  const AlertChannel ntfy{.url = "https://ntfy.sh/ops", .format = "ntfy"};
  for (const char filler : {'a', '&', '\x1b'})
    for (const size_t size : {300U, 800U}) {
      const std::string filling(size, filler);
      const Problem problem{.message = "The cause " + filling, .fix = filling, .commands = {filling}};
      const AlertMessage message{.problems = std::vector<Problem>(10, problem)};
      const std::string text = str(parse_json(make_alert_request(discord, message).body)->at("text"));
      CHECK(text.size() <= 2000);
      CHECK(text.contains("The cause"));
      CHECK(text.contains("\"panal doctor\" lists"));
      CHECK(make_alert_request(ntfy, message).body.size() < 4096);
    }
  CHECK(shorten_text("a\xc3\xbc", 2) == "a ...");
  CHECK(shorten_text("a\xc3\xbc", 3) == "a\xc3\xbc");
}

TEST_CASE("alert channels: the commands for a lost node state their condition") {
  const AlertChannel ntfy{.url = "https://ntfy.sh/ops", .format = "ntfy"};
  const Problem problem{.commands = {"panal node rm b"}, .node = "b", .remedy = Remedy::kStartNode};
  CHECK(make_alert_request(ntfy, {.problems = {problem}})
            .body.contains("Only if b will not return:\n  panal node rm b"));
}

TEST_CASE("alert channels: a message hides secrets, but not its subject") {
  const Problem problem{.message = "The service postgres fails: bad hunter2!, true",
                        .object = "service/postgres"};
  CHECK(redact_problem(problem, {"hunter2!", "postgres", "true", ""}).message ==
        "The service postgres fails: bad ***, true");
}

TEST_CASE("alert channels: a message hides the arguments in a mistyped command") {
  for (const char* text : {R"(exec: "/redis --pass s3": stat /redis --pass s3: no such file)",
                           R"(exec: "PASS=s3": not found)", R"(exec: "pg://a:s3@db ...)"})
    CHECK(!redact_problem({.message = text}, {}).message.contains("s3"));
  const std::string plain = R"(exec: "rediss": executable file not found in $PATH)";
  CHECK(redact_problem({.message = plain}, {}).message == plain);
}

TEST_CASE("alert channels: a quoted response is one line without the URL's secrets") {
  const std::string url = "https://ana:p%40ss@host/bot1:first-token/send?chat_id=second%2Dtoken";
  CHECK(quote_response("No /bot1:first-token/send\n", url) == "No ***");
  CHECK(quote_response("first-token, chat_id second-token, p@ss, YW5hOnBAc3M=", url) ==
        "***, chat_id ***, ***, ***");
  CHECK(quote_response("a\nb\x1b[2J", "smtp://mail:25") == "a b\\x1b[2J");
  CHECK(quote_response(std::string(245, 'x') + "first-token" + std::string(999, 'x'), url) ==
        std::string(245, 'x') + "***xx ...");
}

}  // namespace panal
