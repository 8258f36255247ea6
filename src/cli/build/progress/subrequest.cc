#include "cli/build/progress/subrequest.h"

#include <algorithm>
#include <cstdio>

#include "base/text.h"
#include "cli/build/progress/display.h"
#include "cli/format/values.h"
#include "client/client.h"

namespace panal::cli {

namespace {

using Rows = std::vector<std::vector<std::string>>;

std::string table(const Rows& rows, size_t apart = 3) {
  std::vector<size_t> widths(rows[0].size());
  for (const auto& row : rows)
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], screen_width(row[i]));
  std::string out;
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i)
      out += row[i] + (i + 1 < row.size() ? std::string(widths[i] - screen_width(row[i]) + apart, ' ') : "");
    out += "\n";
  }
  return out;
}

std::string targets(const Json& answer) {
  Rows rows{{"TARGET", "DESCRIPTION"}};
  for (const auto& target : array_at(answer, {"targets"})) {
    std::string name = text_at(target, {"name"});
    if (text_at(target, {"default"}) == "true") name += name.empty() ? "(default)" : " (default)";
    rows.push_back({name, text_at(target, {"description"})});
  }
  return table(rows, 1);
}

std::string outline(const Json& answer) {
  const std::string name = text_at(answer, {"name"}), description = text_at(answer, {"description"});
  std::string out;
  if (!name.empty() || !description.empty()) {
    Rows head{{"TARGET:", name.empty() ? "(default)" : name}};
    if (!description.empty()) head.push_back({"DESCRIPTION:", description});
    out += table(head) + "\n";
  }
  Rows arguments{{"BUILD ARG", "VALUE", "DESCRIPTION"}};
  for (const auto& one : array_at(answer, {"args"}))
    arguments.push_back({text_at(one, {"name"}), text_at(one, {"value"}), text_at(one, {"description"})});
  if (arguments.size() > 1) out += table(arguments) + "\n";
  for (const auto& [field, heading] : {std::pair{"secrets", "SECRET"}, {"ssh", "SSH"}}) {
    Rows rows{{heading, "REQUIRED"}};
    for (const auto& one : array_at(answer, {field}))
      rows.push_back({text_at(one, {"name"}), text_at(one, {"required"})});
    if (rows.size() > 1) out += table(rows) + "\n";
  }
  return out;
}

std::string checks(const Json& answer, const std::string& dockerfile) {
  const auto& all = array_at(answer, {"warnings"});
  if (all.empty()) return "Check complete, no warnings found.\n";
  std::string out = all.size() == 1
                        ? "Check complete, 1 warning has been found!\n"
                        : "Check complete, " + std::to_string(all.size()) + " warnings have been found!\n";
  const auto& sources = array_at(answer, {"sources"});
  const std::string text = sources.empty() ? "" : unbase64(text_at(sources.front(), {"data"})).value_or("");
  for (const auto& one : all) {
    const std::string url = text_at(one, {"url"});
    out += "\nWARNING: " + text_at(one, {"ruleName"}) + (url.empty() ? "" : " - " + url) + "\n" +
           text_at(one, {"detail"}) + "\n";
    const auto& ranges = array_at(one, {"location", "ranges"});
    if (!ranges.empty())
      out += excerpt(dockerfile, text, static_cast<int>(number_at(ranges.front(), {"start", "line"})),
                     static_cast<int>(number_at(ranges.back(), {"end", "line"})));
  }
  return out;
}

}  // namespace

int show_answers(const std::map<std::string, std::string>& answers, const std::string& dockerfile) {
  const auto value = [&](const char* name) {
    const auto found = answers.find(name);
    return found == answers.end() ? std::string() : found->second;
  };
  const auto answer = parse_json(value("result.json"));
  std::string out = value("result.txt");
  if (answer && answer->is_object()) {
    const JsonObject& fields = answer->get_object();
    out = fields.contains("warnings")  ? checks(*answer, dockerfile)
          : fields.contains("targets") ? targets(*answer)
                                       : outline(*answer);
  }
  std::fputs(harmless(out).c_str(), stdout);
  return static_cast<int>(parse_int(value("result.statuscode")).value_or(0));
}

}  // namespace panal::cli
