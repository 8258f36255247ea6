// Contexts: engines with names, in the user's folder.
#include <fcntl.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "base/fd.h"
#include "base/path.h"
#include "cli/command/tables.h"
#include "cli/files/pipe_worker.h"
#include "cli/files/tar.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/mount.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', Kind::kSwitch, "Print only names"},
};
constexpr Flag kChange[] = {
    {"description", 0, Kind::kText, "Free-text description of the context"},
    {"docker", 0, Kind::kList,
     "Daemon address and TLS files, such as host=tcp://server:2376,ca=FILE,cert=FILE,key=FILE; "
     "skip-tls-verify=true disables verification"},
};
constexpr Flag kFrom[] = {{"from", 0, Kind::kText, "Copy the settings of this existing context"}};
constexpr Flag kForce[] = {{"force", 'f', Kind::kSwitch, "Remove the context even if it is the current one"}};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"}};

std::string meta_file(const Config& config, const std::string& name) {
  return context_folder(config, "meta", name) + "/meta.json";
}
std::string certificates(const Config& config, const std::string& name) {
  return context_folder(config, "tls", name) + "/docker";
}

Result<> check_name(const std::string& name) {
  if (name == "default") return fail(Code::kInvalid, "context name \"default\" is reserved");
  const bool fits =
      !name.empty() && std::isalnum(static_cast<uint8_t>(name[0])) && std::ranges::all_of(name, [](char c) {
        return std::isalnum(static_cast<uint8_t>(c)) || std::string_view("_.+-").contains(c);
      });
  if (fits && name.size() > 1) return {};
  return fail(Code::kInvalid,
              "context name \"" + name +
                  "\" is invalid, names are validated against regexp \"^[a-zA-Z0-9][a-zA-Z0-9_.+-]+$\"");
}

Result<Json> read_meta(const Config& config, const std::string& name) {
  const auto text = read_file(meta_file(config, name));
  if (!text)
    return fail(Code::kNotFound, "context \"" + name + "\": context not found: " + text.error().message);
  return parse_json(*text);
}

Result<> write_context(Session& s, const std::string& name, JsonObject meta) {
  if (s.args.has("description")) meta["Metadata"] = JsonObject{{"Description", s.args.get("description")}};
  const std::string folder = certificates(s.config, name);
  if (s.args.has("docker")) {
    JsonObject endpoint{{"SkipTLSVerify", false}};
    TRY(const auto fields, comma_fields(s.args.get("docker")));
    for (const auto& field : fields) {
      const std::string key = field.substr(0, field.find('=')),
                        value = field.contains('=') ? field.substr(field.find('=') + 1) : "";
      if (key == "host") {
        TRY(endpoint["Host"], full_address(value, false));
      } else if (key == "skip-tls-verify") {
        endpoint["SkipTLSVerify"] = parse_bool(value).value_or(false);
      } else if (key == "ca" || key == "cert" || key == "key") {
        TRY(const std::string pem, read_file(value));
        TRYV(make_dirs(folder));
        TRYV(write_file_atomic(folder + "/" + key + ".pem", pem));
      } else if (key != "from") {
        return fail(Code::kInvalid, "unrecognized config key: " + key);
      }
    }
    meta["Endpoints"] = JsonObject{{"docker", endpoint}};
  }
  meta["Name"] = name;
  TRYV(make_dirs(context_folder(s.config, "meta", name), 0755));
  return write_file_atomic(meta_file(s.config, name), dump(meta), 0644);
}

Result<int> create_context(Session& s) {
  const std::string name = s.args.words[0];
  TRYV(check_name(name));
  if (exists(meta_file(s.config, name)))
    return fail(Code::kConflict, "context \"" + name + "\" already exists");
  JsonObject meta{
      {"Metadata", JsonObject{}},
      {"Endpoints",
       JsonObject{{"docker", JsonObject{{"Host", s.engine.address().host}, {"SkipTLSVerify", false}}}}}};
  if (const std::string from = s.args.get("from"); !from.empty() && from != "default") {
    TRY(const Json other, read_meta(s.config, from));
    meta = other.as_object();
    std::error_code none;
    std::filesystem::copy(certificates(s.config, from), certificates(s.config, name),
                          std::filesystem::copy_options::recursive, none);
  }
  TRYV(write_context(s, name, meta));
  std::puts(name.c_str());
  std::fflush(stdout);
  complain("Successfully created context \"" + name + "\"");
  return 0;
}

Result<int> update_context(Session& s) {
  const std::string name = s.args.words[0];
  TRYV(check_name(name));
  TRY(const Json meta, read_meta(s.config, name));
  TRYV(write_context(s, name, meta.as_object()));
  std::puts(name.c_str());
  std::fflush(stdout);
  complain("Successfully updated context \"" + name + "\"");
  return 0;
}

Result<int> list_contexts(Session& s) {
  const std::string current = current_context(s.config, s.choice);
  const auto row = [&](const std::string& name, const std::string& about, const std::string& host,
                       const std::string& error) {
    return JsonObject{{"Current", name == current},
                      {"Description", about},
                      {"DockerEndpoint", host},
                      {"Error", cut_text(error, 45)},
                      {"Name", name}};
  };
  const auto own = choose_engine(Config(), {.host = s.choice.host});
  std::vector<JsonObject> rows = {row("default", "Current DOCKER_HOST based configuration",
                                      own ? own->host : "", own ? "" : own.error().message)};
  for (const auto& name : context_names(s.config)) {
    const auto known = read_context(s.config, name);
    rows.push_back(known ? row(name, known->description, known->address.host, "")
                         : row(name, "", "", known.error().message));
  }
  sort_rows(rows);
  const ListForm form{.type = "*formatter.clientContextContext",
                      .columns = {{"NAME", "{{.Name}}{{if .Current}} *{{end}}"},
                                  {"DESCRIPTION", "Description"},
                                  {"DOCKER ENDPOINT", "DockerEndpoint"},
                                  {"ERROR", "Error"}},
                      .more = {{"", "Current"}},
                      .quiet = "Name"};
  const auto done = print_list(s, form, rows);
  if (!s.args.on("quiet") && !environment("DOCKER_HOST").empty())
    complain(
        "Warning: DOCKER_HOST environment variable overrides the active context. To use a context, either "
        "set the global "
        "--context flag, or unset DOCKER_HOST environment variable.");
  return done;
}

Result<int> use_context(Session& s) {
  const std::string name = s.args.words[0];
  if (name != "default") {
    TRYV(read_meta(s.config, name));
  }
  if (name == "default")
    s.config.change().erase("currentContext");
  else
    s.config.change()["currentContext"] = name;
  TRYV(s.config.save());
  std::puts(name.c_str());
  std::fflush(stdout);
  complain("Current context is now \"" + name + "\"");
  if (name != "default" && !environment("DOCKER_HOST").empty())
    complain("Warning: DOCKER_HOST environment variable overrides the active context. To use \"" + name +
             "\", either set the global --context flag, or unset DOCKER_HOST environment variable.");
  return 0;
}

Result<int> show_context(Session& s) {
  std::puts(current_context(s.config, s.choice).c_str());
  return 0;
}

Result<int> remove_contexts(Session& s) {
  return for_each_word(s, [&](const std::string& name) -> Result<> {
    if (name == "default") return fail(Code::kInvalid, "context \"default\" cannot be removed");
    TRYV(read_meta(s.config, name));
    if (name == current_context(s.config, s.choice)) {
      if (!s.args.on("force"))
        return fail(Code::kConflict, "context \"" + name + "\" is in use, set -f flag to force remove");
      s.config.change().erase("currentContext");
      TRYV(s.config.save());
    }
    TRYV(remove_tree(context_folder(s.config, "meta", name)));
    return remove_tree(context_folder(s.config, "tls", name));
  });
}

Result<Json> whole_context(Session& s, const std::string& name) {
  const auto storage = [&](const std::string& meta, const std::string& tls) {
    return JsonObject{{"MetadataPath", meta}, {"TLSPath", tls}};
  };
  if (name == "default")
    return Json(JsonObject{{"Name", name},
                           {"Metadata", JsonObject{}},
                           {"Endpoints", JsonObject{{"docker", JsonObject{{"Host", s.engine.address().host},
                                                                          {"SkipTLSVerify", false}}}}},
                           {"TLSMaterial", JsonObject{}},
                           {"Storage", storage("<IN MEMORY>", "<IN MEMORY>")}});
  TRY(const Json meta, read_meta(s.config, name));
  JsonObject out = meta.as_object();
  JsonArray files;
  for (const auto& file : list_dir(certificates(s.config, name))) files.push_back(Json(file));
  out["TLSMaterial"] = files.empty() ? JsonObject{} : JsonObject{{"docker", files}};
  out["Storage"] = storage(context_folder(s.config, "meta", name), context_folder(s.config, "tls", name));
  return Json(out);
}

Result<int> inspect_contexts(Session& s) {
  if (s.args.words.empty()) s.args.words.push_back(current_context(s.config, s.choice));
  return inspect(s, [&](const std::string& name) { return whole_context(s, name); }, SecondTry::kNo);
}

/// meta.json, and the certificates below tls/.
Result<int> export_context(Session& s) {
  const std::string name = s.args.words[0],
                    to = s.args.words.size() > 1 ? s.args.words[1] : name + ".dockercontext";
  TRYV(read_meta(s.config, name));
  const Fd out(to == "-" ? ::dup(1) : ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out) return fail(sys_error(errno, "open", to));
  PackWish wish{.path = meta_file(s.config, name), .name = "meta.json", .keeps_owner = false};
  const std::string tls = context_folder(s.config, "tls", name);
  if (exists(tls)) {
    wish.more_path = tls;
    wish.more_name = "tls";
  }
  TRYV(pack(wish, out.get()));
  if (to != "-") complain("Written file \"" + to + "\"");
  return 0;
}

Result<int> import_context(Session& s) {
  const std::string name = s.args.words[0], from = s.args.words[1];
  TRYV(check_name(name));
  if (exists(meta_file(s.config, name)))
    return fail(Code::kConflict, "context \"" + name + "\" already exists");
  const Fd in(from == "-" ? ::dup(0) : ::open(from.c_str(), O_RDONLY | O_CLOEXEC));
  if (!in) return fail(sys_error(errno, "open", from));
  const std::string scratch = s.config.folder() + "/contexts/import-" + std::to_string(::getpid());
  TRYV(make_dirs(scratch));
  auto done = unpack(in.get(), scratch, "", "", false);
  const auto text = read_file(scratch + "/meta.json");
  const auto meta = text ? parse_json(*text) : fail(text.error());
  if (done && meta && meta->is_object()) {
    // Without its certificates, the context would connect in plain text.
    std::error_code error;
    if (exists(scratch + "/tls")) {
      std::filesystem::create_directories(s.config.folder() + "/contexts/tls", error);
      if (!error) std::filesystem::rename(scratch + "/tls", context_folder(s.config, "tls", name), error);
    }
    const Result<> written = error ? fail(sys_error(error.value(), "import the TLS files of", name))
                                   : write_context(s, name, meta->get_object());
    if (!written) done = fail(written.error());
  } else if (done) {
    done = fail(Code::kInvalid, "invalid context: no metadata found");
  }
  (void)remove_tree(scratch);  // A leftover directory does not affect any context.
  if (!done) return fail(done.error());
  std::puts(name.c_str());
  std::fflush(stdout);
  complain("Successfully imported context \"" + name + "\"");
  return 0;
}

}  // namespace

Table context_commands() {
  static const Command kAll[] = {
      {"context ls", "context list", "", "List contexts", {kList}, list_contexts},
      {"context create",
       "",
       "CONTEXT",
       "Create a context that stores how to connect to a daemon",
       {kChange, kFrom},
       create_context},
      {"context update", "", "CONTEXT", "Change the settings of a context", {kChange}, update_context},
      {"context use", "", "CONTEXT", "Select the context that later commands use", {}, use_context},
      {"context show", "", "", "Show the name of the current context", {}, show_context},
      {"context rm", "context remove", "CONTEXT [CONTEXT...]", "Remove contexts", {kForce}, remove_contexts},
      {"context inspect", "", "[CONTEXT...]", "Show the settings of contexts", {kInspect}, inspect_contexts},
      {"context export",
       "",
       "CONTEXT [FILE|-]",
       "Save a context and its TLS files to an archive",
       {},
       export_context},
      {"context import",
       "",
       "CONTEXT FILE|-",
       "Create a context from an exported archive",
       {},
       import_context},
  };
  return kAll;
}

}  // namespace panal::cli
