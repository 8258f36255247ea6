// Implements the `context` commands. A context is a named daemon connection that is stored in the
// configuration directory.
#include <fcntl.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "base/fd.h"
#include "cli/command/tables.h"
#include "cli/files/tar.h"
#include "cli/files/user_files.h"
#include "cli/format/inspect.h"
#include "cli/format/list.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only names"},
};
constexpr Flag kEndpointFlags[] = {
    {"description", 0, FlagType::kString, "Free-text description of the context"},
    {"docker", 0, FlagType::kStringList,
     "Daemon address and TLS files, such as host=tcp://server:2376,ca=FILE,cert=FILE,key=FILE; "
     "skip-tls-verify=true disables verification"},
};
constexpr Flag kFromFlags[] = {{"from", 0, FlagType::kString, "Copy the settings of this existing context"}};
constexpr Flag kRemoveFlags[] = {
    {"force", 'f', FlagType::kBool, "Remove the context even if it is the current one"}};

std::string meta_file(const client::Config& config, const std::string& name) {
  return client::context_dir(config, "meta", name) + "/meta.json";
}
std::string tls_dir(const client::Config& config, const std::string& name) {
  return client::context_dir(config, "tls", name) + "/docker";
}

Result<> validate_context_name(const std::string& name) {
  // The default context has no files. It stands for DOCKER_HOST or the local socket.
  if (name == "default") return fail(Code::kInvalid, "context name \"default\" is reserved");
  const bool is_valid =
      !name.empty() && std::isalnum(static_cast<uint8_t>(name[0])) && std::ranges::all_of(name, [](char c) {
        return std::isalnum(static_cast<uint8_t>(c)) || std::string_view("_.+-").contains(c);
      });
  if (is_valid && name.size() > 1) return {};
  return fail(Code::kInvalid,
              "context name \"" + name +
                  "\" is invalid, names are validated against regexp \"^[a-zA-Z0-9][a-zA-Z0-9_.+-]+$\"");
}

Result<Json> read_meta(const client::Config& config, const std::string& name) {
  const auto text = read_file(meta_file(config, name));
  if (!text)
    return fail(Code::kNotFound, "context \"" + name + "\": context not found: " + text.error().message);
  return parse_json(*text);
}

// Copies the TLS files of the context `from` to the context `to`, which would otherwise connect in plain
// text.
Result<> copy_tls_files(const client::Config& config, const std::string& from, const std::string& to) {
  const std::string source = tls_dir(config, from), target = tls_dir(config, to);
  for (const std::string& file : list_dir_or_empty(source)) {
    TRY(const std::string pem, read_file(source + "/" + file));
    TRYV(make_dirs(target));
    TRYV(write_file_atomic(target + "/" + file, pem));
  }
  return {};
}

// Returns the address that the "default" context stands for. The empty configuration keeps the current
// context from replacing that address.
auto default_context_address(const Session& session) {
  return client::resolve_address(client::Config(), {.host = session.connection.host});
}

Result<JsonObject> default_endpoint(const Session& session) {
  TRY(const auto address, default_context_address(session));
  return JsonObject{{"Host", address.host}, {"SkipTLSVerify", false}};
}

// Returns the endpoint of the context `from`, and copies its TLS files to the context `to`.
Result<JsonObject> copy_endpoint(Session& session, const std::string& from, const std::string& to) {
  if (from == "default") return default_endpoint(session);
  TRY(const Json meta, read_meta(session.config, from));
  TRYV(copy_tls_files(session.config, from, to));
  return object_at(meta, {"Endpoints", "docker"});
}

// Applies --description and --docker to `meta`, and writes it and the TLS files that --docker names.
Result<> write_context(Session& session, const std::string& name, JsonObject meta) {
  if (session.args.has("description"))
    meta["Metadata"] = JsonObject{{"Description", session.args.get("description")}};
  const std::string dir = tls_dir(session.config, name);
  if (session.args.has("docker")) {
    JsonObject endpoint{{"SkipTLSVerify", false}};
    TRY(const auto fields, split_csv_fields(session.args.get("docker")));
    for (const auto& field : fields) {
      const std::string key = field.substr(0, field.find('=')),
                        value = field.contains('=') ? field.substr(field.find('=') + 1) : "";
      if (key == "host") {
        TRY(endpoint["Host"], client::normalize_host(value, /*tls=*/false));
      } else if (key == "skip-tls-verify") {
        endpoint["SkipTLSVerify"] = parse_bool(value).value_or(false);
      } else if (key == "ca" || key == "cert" || key == "key") {
        TRY(const std::string pem, read_file(value));
        TRYV(make_dirs(dir));
        TRYV(write_file_atomic(dir + "/" + key + ".pem", pem));
      } else if (key == "from") {
        TRY(endpoint, copy_endpoint(session, value, name));
      } else {
        return fail(Code::kInvalid, "unrecognized config key: " + key);
      }
    }
    meta["Endpoints"] = JsonObject{{"docker", endpoint}};
  }
  meta["Name"] = name;
  TRYV(make_dirs(client::context_dir(session.config, "meta", name), 0755));
  return write_file_atomic(meta_file(session.config, name), dump(meta), 0644);
}

// Prints the context's name to stdout, and the message followed by the name to stderr.
void report_context(const std::string& message, const std::string& name) {
  std::puts(name.c_str());
  std::fflush(stdout);
  print_error(message + " \"" + name + "\"");
}

Result<int> create_context(Session& session) {
  const std::string name = session.args.positional[0];
  TRYV(validate_context_name(name));
  if (exists(meta_file(session.config, name)))
    return fail(Code::kConflict, "context \"" + name + "\" already exists");
  // Without --from or --docker, the new context points to the daemon that is currently selected.
  JsonObject meta{{"Metadata", JsonObject{}},
                  {"Endpoints", JsonObject{{"docker", JsonObject{{"Host", session.client.address().host},
                                                                 {"SkipTLSVerify", false}}}}}};
  if (const std::string from = session.args.get("from"); from == "default") {
    TRY(const JsonObject endpoint, default_endpoint(session));
    meta["Endpoints"] = JsonObject{{"docker", endpoint}};
  } else if (!from.empty()) {
    TRY(const Json source_meta, read_meta(session.config, from));
    meta = source_meta.as_object();
    TRYV(copy_tls_files(session.config, from, name));
  }
  TRYV(write_context(session, name, meta));
  report_context("Successfully created context", name);
  return 0;
}

Result<int> update_context(Session& session) {
  const std::string name = session.args.positional[0];
  TRYV(validate_context_name(name));
  TRY(const Json meta, read_meta(session.config, name));
  TRYV(write_context(session, name, meta.as_object()));
  report_context("Successfully updated context", name);
  return 0;
}

Result<int> list_contexts(Session& session) {
  const std::string current = client::current_context(session.config, session.connection);
  const auto make_row = [&](const std::string& name, const std::string& description, const std::string& host,
                            const std::string& error) {
    return JsonObject{{"Current", name == current},
                      {"Description", description},
                      {"DockerEndpoint", host},
                      {"Error", ellipsize(error, 45)},
                      {"Name", name}};
  };
  const auto default_address = default_context_address(session);
  std::vector<JsonObject> rows = {make_row("default", "Current DOCKER_HOST based configuration",
                                           default_address ? default_address->host : "",
                                           default_address ? "" : default_address.error().message)};
  for (const auto& name : client::context_names(session.config)) {
    const auto context = client::read_context(session.config, name);
    rows.push_back(context ? make_row(name, context->description, context->address.host, "")
                           : make_row(name, "", "", context.error().message));
  }
  sort_rows(rows);
  const ListSpec list_spec{.go_type = "*formatter.clientContextContext",
                           .columns = {{"NAME", "{{.Name}}{{if .Current}} *{{end}}"},
                                       {"DESCRIPTION", "Description"},
                                       {"DOCKER ENDPOINT", "DockerEndpoint"},
                                       {"ERROR", "Error"}},
                           // The header line runs the NAME template too, and an empty heading keeps the
                           // asterisk out of it.
                           .extra_columns = {{"", "Current"}},
                           .quiet_field = "Name"};
  const auto result = print_list(session, list_spec, rows);
  if (!session.args.get_bool("quiet") && !client::get_env("DOCKER_HOST").empty())
    print_error(
        "Warning: DOCKER_HOST environment variable overrides the active context. To use a context, either "
        "set the global "
        "--context flag, or unset DOCKER_HOST environment variable.");
  return result;
}

Result<int> use_context(Session& session) {
  const std::string name = session.args.positional[0];
  if (name != "default") TRYV(read_meta(session.config, name));
  if (name == "default")
    session.config.mutable_values().erase("currentContext");
  else
    session.config.mutable_values()["currentContext"] = name;
  TRYV(session.config.save());
  report_context("Current context is now", name);
  if (name != "default" && !client::get_env("DOCKER_HOST").empty())
    print_error("Warning: DOCKER_HOST environment variable overrides the active context. To use \"" + name +
                "\", either set the global --context flag, or unset DOCKER_HOST environment variable.");
  return 0;
}

Result<int> show_context(Session& session) {
  std::puts(client::current_context(session.config, session.connection).c_str());
  return 0;
}

Result<int> remove_contexts(Session& session) {
  return for_each_argument(session, [&](const std::string& name) -> Result<> {
    if (name == "default") return fail(Code::kInvalid, "context \"default\" cannot be removed");
    TRYV(read_meta(session.config, name));
    if (name == client::current_context(session.config, session.connection)) {
      if (!session.args.get_bool("force"))
        return fail(Code::kConflict, "context \"" + name + "\" is in use, set -f flag to force remove");
      session.config.mutable_values().erase("currentContext");
      TRYV(session.config.save());
    }
    TRYV(remove_tree(client::context_dir(session.config, "meta", name)));
    return remove_tree(client::context_dir(session.config, "tls", name));
  });
}

// Returns the object that `context inspect` prints. The default context has no files.
Result<Json> describe_context(Session& session, const std::string& name) {
  const auto storage = [&](const std::string& meta, const std::string& tls) {
    return JsonObject{{"MetadataPath", meta}, {"TLSPath", tls}};
  };
  if (name == "default") {
    TRY(const JsonObject endpoint, default_endpoint(session));
    return Json(JsonObject{{"Name", name},
                           {"Metadata", JsonObject{}},
                           {"Endpoints", JsonObject{{"docker", endpoint}}},
                           {"TLSMaterial", JsonObject{}},
                           {"Storage", storage("<IN MEMORY>", "<IN MEMORY>")}});
  }
  TRY(const Json meta, read_meta(session.config, name));
  JsonObject out = meta.as_object();
  const std::vector<std::string> files = list_dir_or_empty(tls_dir(session.config, name));
  out["TLSMaterial"] = files.empty() ? JsonObject{} : JsonObject{{"docker", to_json_array(files)}};
  out["Storage"] = storage(client::context_dir(session.config, "meta", name),
                           client::context_dir(session.config, "tls", name));
  return Json(out);
}

Result<int> inspect_contexts(Session& session) {
  if (session.args.positional.empty())
    session.args.positional.push_back(client::current_context(session.config, session.connection));
  return run_inspect(
      session, [&](const std::string& name) { return describe_context(session, name); }, RawFallback::kNo);
}

// The archive contains meta.json, and the certificates under tls/.
Result<int> export_context(Session& session) {
  const std::string name = session.args.positional[0], to = session.args.positional.size() > 1
                                                                ? session.args.positional[1]
                                                                : name + ".dockercontext";
  TRYV(read_meta(session.config, name));
  const Fd out(to == "-" ? ::dup(1) : ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out) return fail(sys_error(errno, "open", to));
  TarOptions tar_options{
      .path = meta_file(session.config, name), .name = "meta.json", .preserve_owner = false};
  const std::string tls = client::context_dir(session.config, "tls", name);
  if (exists(tls)) {
    tar_options.extra_path = tls;
    tar_options.extra_name = "tls";
  }
  TRYV(write_tar(tar_options, out.get()));
  if (to != "-") print_error("Written file \"" + to + "\"");
  return 0;
}

// Returns true if the archive ends exactly after the content of a file. The Docker CLI exports a context like
// that, without the padding to a whole block, and libarchive would reject it as truncated.
bool lacks_final_padding(const std::string& archive) {
  // A tar header fills one block and holds the size of the file in octal.
  constexpr size_t kBlockBytes = 512, kSizeOffset = 124, kSizeDigits = 11;
  for (size_t offset = 0; offset + kBlockBytes <= archive.size();) {
    const size_t size = std::strtoull(archive.substr(offset + kSizeOffset, kSizeDigits).c_str(), nullptr, 8);
    if (size > archive.size()) return false;
    if (offset + kBlockBytes + size == archive.size()) return size % kBlockBytes != 0;
    offset += kBlockBytes + (size + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
  }
  return false;
}

// Returns a descriptor from which the archive at `path`, or on stdin for "-", can be read with its padding.
Result<Fd> open_context_archive(const std::string& path) {
  const Fd in(path == "-" ? ::dup(0) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!in) return fail(sys_error(errno, "open", path));
  TRY(std::string archive, read_all(in.get()));
  // The padding needs at most one block of 512 bytes, and the end marker needs two.
  constexpr size_t kPaddingAndEndMarkerBytes = 1536;
  if (lacks_final_padding(archive)) archive.append(kPaddingAndEndMarkerBytes, '\0');
  return make_input_file(archive);
}

Result<int> import_context(Session& session) {
  const std::string name = session.args.positional[0], from = session.args.positional[1];
  TRYV(validate_context_name(name));
  if (exists(meta_file(session.config, name)))
    return fail(Code::kConflict, "context \"" + name + "\" already exists");
  TRY(const Fd in, open_context_archive(from));
  // The archive is extracted inside the configuration directory, so that its TLS files can be renamed into
  // place.
  const std::string temp_dir = session.config.dir() + "/contexts/import-" + std::to_string(::getpid());
  TRYV(make_dirs(temp_dir));
  auto result = extract_tar(in.get(), temp_dir, /*archive_root=*/"", /*name=*/"", /*preserve_owner=*/false);
  const auto text = read_file(temp_dir + "/meta.json");
  const auto meta = text ? parse_json(*text) : fail(text.error());
  if (result && meta && meta->is_object()) {
    // Without its certificates, the context would connect in plain text.
    std::error_code error;
    if (exists(temp_dir + "/tls")) {
      std::filesystem::create_directories(session.config.dir() + "/contexts/tls", error);
      if (!error)
        std::filesystem::rename(temp_dir + "/tls", client::context_dir(session.config, "tls", name), error);
    }
    const Result<> written = error ? fail(sys_error(error.value(), "import the TLS files of", name))
                                   : write_context(session, name, meta->get_object());
    if (!written) result = fail(written.error());
  } else if (result) {
    result = fail(Code::kInvalid, "invalid context: no metadata found");
  }
  (void)remove_tree(temp_dir);  // A leftover directory does not affect any context.
  if (!result) return fail(result.error());
  report_context("Successfully imported context", name);
  return 0;
}

}  // namespace

CommandTable context_commands() {
  static const Command kCommands[] = {
      {"context ls", "context list", "", "List contexts", {kListFlags}, list_contexts},
      {"context create",
       "",
       "CONTEXT",
       "Create a context that stores how to connect to a daemon",
       {kEndpointFlags, kFromFlags},
       create_context},
      {"context update", "", "CONTEXT", "Change the settings of a context", {kEndpointFlags}, update_context},
      {"context use", "", "CONTEXT", "Select the context that later commands use", {}, use_context},
      {"context show", "", "", "Show the name of the current context", {}, show_context},
      {"context rm",
       "context remove",
       "CONTEXT [CONTEXT...]",
       "Remove contexts",
       {kRemoveFlags},
       remove_contexts},
      {"context inspect",
       "",
       "[CONTEXT...]",
       "Show the settings of contexts",
       {kJsonInspectFlags},
       inspect_contexts},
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
  return kCommands;
}

}  // namespace panal::cli
