// Implements the `secret` and `config` commands, which share their handlers.
#include <cstdio>

#include "base/fd.h"
#include "cli/command/tables.h"
#include "cli/format/go_record.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/filters.h"
#include "cli/options/key_values.h"
#include "cli/swarm/secrets_and_configs.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the list (KEY=VALUE), such as name=db or label=env=prod"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
};
constexpr Flag kCreateFlags[] = {
    {"label", 'l', FlagType::kStringList, "Add a label (KEY=VALUE)"},
    {"template-driver", 0, FlagType::kString,
     "Set to \"golang\" to expand the content as a Go template for each task"},
};
constexpr Flag kDriverFlags[] = {{"driver", 'd', FlagType::kString, "External secret driver; not supported"}};

Result<int> list_objects(Session& session) {
  TRY(const auto objects, secrets_or_configs(session).list(parse_filter_flags(session.args)));
  const bool is_secret = is_secret_command(session);
  std::vector<JsonObject> rows;
  for (const client::SecretInfo& object : objects) {
    JsonObject row{{"CreatedAt", lower(format_time_since(object.created)) + " ago"}};
    if (is_secret) row["Driver"] = object.driver;
    row["ID"] = object.id;
    row["Labels"] = labels_column(object.labels);
    row["Name"] = object.name;
    row["UpdatedAt"] = lower(format_time_since(object.updated)) + " ago";
    rows.push_back(std::move(row));
  }
  sort_rows(rows);
  ListSpec list_spec{
      .config_key = is_secret ? "secretFormat" : "configFormat",
      .go_type = is_secret ? "*secret.secretContext" : "*config.configContext",
      .columns = {{"ID", "ID"}, {"NAME", "Name"}, {"CREATED", "CreatedAt"}, {"UPDATED", "UpdatedAt"}}};
  if (is_secret) list_spec.columns.insert(list_spec.columns.begin() + 2, {"DRIVER", "Driver"});
  return print_list(session, list_spec, rows);
}

Result<int> create_object(Session& session) {
  JsonObject spec{{"Name", session.args.positional[0]}};
  TRY(spec["Labels"], collect_key_values(session.args, "label"));
  const std::string file = session.args.positional.size() > 1 ? session.args.positional[1] : "",
                    driver = session.args.get("driver");
  // A secret driver supplies the content, so the request has none.
  if (!driver.empty()) {
    if (!file.empty()) return fail(Code::kInvalid, "when using secret driver secret data must be empty");
    spec["Driver"] = JsonObject{{"Name", driver}};
  } else {
    if (file.empty()) return fail(Code::kInvalid, "secret file is required");
    const auto data = file == "-" ? read_all(0, 16 << 20) : read_file(file);
    if (!data) return fail(wrap("error reading content from \"" + file + "\"", data.error()));
    spec["Data"] = base64_encode(*data);
  }
  if (session.args.has("template-driver"))
    spec["Templating"] = JsonObject{{"Name", session.args.get("template-driver")}};
  TRY(const std::string id, secrets_or_configs(session).create(spec));
  std::puts(id.c_str());
  return 0;
}

Result<int> remove_objects(Session& session) {
  return for_each_argument(session,
                           [&](const std::string& name) { return secrets_or_configs(session).remove(name); });
}

// Returns the output of `inspect --pretty`. Only a config shows its data, and only a secret its driver.
std::string format_secret_summary(const Json& object, bool is_secret) {
  // The Docker CLI aligns secrets and configs differently.
  const char* id = is_secret ? "ID:              " : "ID:\t\t\t";
  const char* name = is_secret ? "Name:              " : "Name:\t\t\t";
  const char* gap = is_secret ? "" : "\t";
  std::string out = id + string_at(object, {"ID"}) + "\n" + name + string_at(object, {"Spec", "Name"}) + "\n";
  if (const auto& labels = object_at(object, {"Spec", "Labels"}); !labels.empty()) {
    out += "Labels:\n";
    for (const auto& label : label_entries(labels)) out += " - " + label + "\n";
  }
  if (is_secret) out += "Driver:            " + string_at(object, {"Spec", "Driver", "Name"}) + "\n";
  for (const auto& [title, key] :
       {std::pair{"Created at:            ", "CreatedAt"}, {"Updated at:            ", "UpdatedAt"}})
    // For a secret, the title is cut to the 19 columns of the other titles.
    out += (is_secret ? std::string(title).substr(0, 19) : std::string(title)) + gap +
           lower(rfc3339_to_go_time(string_at(object, {key}))) + "\n";
  if (!is_secret) out += "Data:\n" + base64_decode(string_at(object, {"Spec", "Data"})).value_or("") + "\n";
  return out;
}

Result<int> inspect_objects(Session& session) {
  const auto lookup = [&](const std::string& name) { return secrets_or_configs(session).inspect_raw(name); };
  const auto summarize = [&](const Json& object) {
    return format_secret_summary(object, is_secret_command(session));
  };
  return run_pretty_inspect(session, lookup, summarize, RawFallback::kYes);
}

}  // namespace

CommandTable secret_commands() {
  static const Command kCommands[] = {
      {"secret ls", "secret list", "", "List secrets", {kListFlags}, list_objects},
      {"secret create",
       "",
       "SECRET [FILE|-]",
       "Create a secret from a file or stdin",
       {kCreateFlags, kDriverFlags},
       create_object},
      {"secret rm", "secret remove", "SECRET [SECRET...]", "Remove secrets", {}, remove_objects},
      {"secret inspect",
       "",
       "SECRET [SECRET...]",
       "Show the metadata of secrets, without their content",
       {kPrettyInspectFlags},
       inspect_objects},
  };
  return kCommands;
}

CommandTable config_commands() {
  static const Command kCommands[] = {
      {"config ls", "config list", "", "List configs", {kListFlags}, list_objects},
      {"config create",
       "",
       "CONFIG FILE|-",
       "Create a config from a file or stdin",
       {kCreateFlags},
       create_object},
      {"config rm", "config remove", "CONFIG [CONFIG...]", "Remove configs", {}, remove_objects},
      {"config inspect",
       "",
       "CONFIG [CONFIG...]",
       "Show the metadata and content of configs",
       {kPrettyInspectFlags},
       inspect_objects},
  };
  return kCommands;
}

}  // namespace panal::cli
