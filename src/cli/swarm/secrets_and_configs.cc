// Secrets and configs: the same verbs on the swarm's two kinds of files.
#include <algorithm>
#include <cstdio>

#include "base/fd.h"
#include "cli/command/tables.h"
#include "cli/container/list.h"
#include "cli/format/go_record.h"
#include "cli/format/inspect.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"filter", 'f', Kind::kFilter, "Filter the list (KEY=VALUE), such as name=db or label=env=prod"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
};
constexpr Flag kCreate[] = {
    {"label", 'l', Kind::kList, "Add a label (KEY=VALUE)"},
    {"template-driver", 0, Kind::kText,
     "Set to \"golang\" to expand the content as a Go template for each task"},
};
constexpr Flag kDriver[] = {{"driver", 'd', Kind::kText, "External secret driver; not supported"}};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"},
    {"pretty", 0, Kind::kSwitch, "Print a human-readable summary instead of JSON"},
};

bool is_secret(const Session& s) { return s.command.name.starts_with("secret"); }
std::string path_of(const Session& s, const std::string& name = {}) {
  return (is_secret(s) ? "/secrets" : "/configs") + (name.empty() ? "" : "/" + url_encode(name));
}

Result<int> list_files(Session& s) {
  const std::string filters = filters_of(s.args);
  TRY(const Json all, s.engine.get(path_of(s) + (filters.empty() ? "" : "?filters=" + filters)));
  const bool secret = is_secret(s);
  std::vector<JsonObject> rows;
  for (const auto& file : array_at(all, {})) {
    JsonObject row{{"CreatedAt", lower(since(text_at(file, {"CreatedAt"}))) + " ago"}};
    if (secret) row["Driver"] = text_at(file, {"Spec", "Driver", "Name"});
    row["ID"] = text_at(file, {"ID"});
    row["Labels"] = labels_column(object_at(file, {"Spec", "Labels"}));
    row["Name"] = text_at(file, {"Spec", "Name"});
    row["UpdatedAt"] = lower(since(text_at(file, {"UpdatedAt"}))) + " ago";
    rows.push_back(std::move(row));
  }
  sort_rows(rows);
  ListForm form{
      .setting = secret ? "secretFormat" : "configFormat",
      .type = secret ? "*secret.secretContext" : "*config.configContext",
      .columns = {{"ID", "ID"}, {"NAME", "Name"}, {"CREATED", "CreatedAt"}, {"UPDATED", "UpdatedAt"}}};
  if (secret) form.columns.insert(form.columns.begin() + 2, {"DRIVER", "Driver"});
  return print_list(s, form, rows);
}

Result<int> create_file(Session& s) {
  JsonObject wish{{"Name", s.args.words[0]}};
  TRY(wish["Labels"], pairs(s.args, "label"));
  const std::string file = s.args.words.size() > 1 ? s.args.words[1] : "", driver = s.args.get("driver");
  if (!driver.empty()) {
    if (!file.empty()) return fail(Code::kInvalid, "when using secret driver secret data must be empty");
    wish["Driver"] = JsonObject{{"Name", driver}};
  } else {
    if (file.empty()) return fail(Code::kInvalid, "secret file is required");
    const auto data = file == "-" ? read_all(0, 16 << 20) : read_file(file);
    if (!data) return fail(wrap("error reading content from \"" + file + "\"", data.error()));
    wish["Data"] = base64(*data);
  }
  if (s.args.has("template-driver")) wish["Templating"] = JsonObject{{"Name", s.args.get("template-driver")}};
  TRY(const Json made, s.engine.post(path_of(s) + "/create", wish));
  std::puts(text_at(made, {"ID"}).c_str());
  return 0;
}

Result<int> remove_files(Session& s) {
  return for_each_word(s, [&](const std::string& name) { return s.engine.remove(path_of(s, name)); });
}

void print_page(const Json& file, bool secret) {
  // The columns of the two differ in Docker's client.
  const char* id = secret ? "ID:              " : "ID:\t\t\t";
  const char* name = secret ? "Name:              " : "Name:\t\t\t";
  const char* gap = secret ? "" : "\t";
  std::string out = id + text_at(file, {"ID"}) + "\n" + name + text_at(file, {"Spec", "Name"}) + "\n";
  if (const auto& labels = object_at(file, {"Spec", "Labels"}); !labels.empty()) {
    out += "Labels:\n";
    for (const auto& label : split(labels_text(labels), ',')) out += " - " + label + "\n";
  }
  if (secret) out += "Driver:            " + text_at(file, {"Spec", "Driver", "Name"}) + "\n";
  for (const auto& [title, key] :
       {std::pair{"Created at:            ", "CreatedAt"}, {"Updated at:            ", "UpdatedAt"}})
    out += (secret ? std::string(title).substr(0, 19) : std::string(title)) + gap +
           lower(go_time_text(text_at(file, {key}))) + "\n";
  if (!secret) out += "Data:\n" + unbase64(text_at(file, {"Spec", "Data"})).value_or("") + "\n";
  std::fputs(harmless(out).c_str(), stdout);
}

Result<int> inspect_files(Session& s) {
  if (!s.args.on("pretty"))
    return inspect(s, [&](const std::string& name) { return s.engine.get(path_of(s, name)); });
  if (s.args.has("format"))
    return fail(Code::kInvalid, "--format is incompatible with human friendly format");
  for (const auto& name : s.args.words) {
    TRY(const Json file, s.engine.get(path_of(s, name)));
    print_page(file, is_secret(s));
  }
  return 0;
}

}  // namespace

Table secret_commands() {
  static const Command kAll[] = {
      {"secret ls", "secret list", "", "List secrets", {kList}, list_files},
      {"secret create",
       "",
       "SECRET [FILE|-]",
       "Create a secret from a file or stdin",
       {kCreate, kDriver},
       create_file},
      {"secret rm", "secret remove", "SECRET [SECRET...]", "Remove secrets", {}, remove_files},
      {"secret inspect",
       "",
       "SECRET [SECRET...]",
       "Show the metadata of secrets, without their content",
       {kInspect},
       inspect_files},
  };
  return kAll;
}

Table config_commands() {
  static const Command kAll[] = {
      {"config ls", "config list", "", "List configs", {kList}, list_files},
      {"config create", "", "CONFIG FILE|-", "Create a config from a file or stdin", {kCreate}, create_file},
      {"config rm", "config remove", "CONFIG [CONFIG...]", "Remove configs", {}, remove_files},
      {"config inspect",
       "",
       "CONFIG [CONFIG...]",
       "Show the metadata and content of configs",
       {kInspect},
       inspect_files},
  };
  return kAll;
}

}  // namespace panal::cli
