#include "cli/build/build.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "base/fd.h"
#include "base/json_indent.h"
#include "base/text.h"
#include "cli/build/session/content_store.h"
#include "cli/build/solve.h"
#include "cli/files/user_files.h"
#include "cli/format/table.h"
#include "cli/format/values.h"
#include "client/client.h"

namespace panal::cli {

static constexpr Flag kBuildFlags[] = {
    {"add-host", 0, FlagType::kStringList, "Add an /etc/hosts entry for RUN instructions (HOST:IP)"},
    {"allow", 0, FlagType::kStringList, "Grant the build an extra privilege; only network.host is supported"},
    {"annotation", 0, FlagType::kStringList, "Add an annotation to the image manifest (KEY=VALUE)"},
    {"attest", 0, FlagType::kStringList, "Not supported: Panal does not create attestations"},
    {"build-arg", 0, FlagType::kStringList, "Set the value of an ARG variable (NAME=VALUE)"},
    {"build-context", 0, FlagType::kStringList,
     "Add a named build context for FROM and COPY --from (NAME=DIRECTORY, NAME=URL or "
     "NAME=docker-image://IMAGE)"},
    {"builder", 0, FlagType::kString, "Builder to use; only \"default\", the daemon's builder, is supported"},
    {"cache-from", 0, FlagType::kStringList,
     "Import build cache from an image, a registry or a directory (IMAGE, type=registry,ref=IMAGE or "
     "type=local,src=DIR)"},
    {"cache-to", 0, FlagType::kStringList,
     "Export the build cache (type=inline, type=registry,ref=IMAGE or type=local,dest=DIR)"},
    {"call", 0, FlagType::kString,
     "Analyze the Dockerfile instead of building it: check, outline or targets"},
    {"cgroup-parent", 0, FlagType::kString, "Parent cgroup for RUN instructions"},
    {"check", 0, FlagType::kBool, "Check the Dockerfile for problems without building it"},
    {"compress", 0, FlagType::kBool, "Accepted for compatibility; the build context is not compressed"},
    {"cpu-period", 0, FlagType::kInt,
     "Length of a CPU scheduling period in microseconds (selects the classic builder)"},
    {"cpu-quota", 0, FlagType::kInt,
     "CPU time allowed per period in microseconds (selects the classic builder)"},
    {"cpu-shares", 'c', FlagType::kInt,
     "CPU weight relative to other containers (selects the classic builder)"},
    {"cpuset-cpus", 0, FlagType::kString,
     "CPUs that RUN instructions may use, such as 0-3 (selects the classic builder)"},
    {"cpuset-mems", 0, FlagType::kString,
     "NUMA memory nodes that RUN instructions may use, such as 0,1 (selects the classic builder)"},
    {"debug", 'D', FlagType::kBool, "Show the details of build warnings"},
    {"disable-content-trust", 0, FlagType::kBool,
     "Accepted for compatibility; image signatures are never verified", "true"},
    {"file", 'f', FlagType::kString, "Path of the Dockerfile, or - for stdin (default PATH/Dockerfile)"},
    {"force-rm", 0, FlagType::kBool,
     "Remove intermediate containers even if the build fails (classic builder only)"},
    {"iidfile", 0, FlagType::kString, "Write the ID of the built image to this file"},
    {"label", 0, FlagType::kStringList, "Add a label to the image (KEY=VALUE)"},
    {"load", 0, FlagType::kBool, "Store the image in the daemon, which is the default output"},
    {"memory", 'm', FlagType::kBytes,
     "Memory limit for RUN instructions, such as 512m (selects the classic builder)"},
    {"memory-swap", 0, FlagType::kBytes,
     "Limit for memory plus swap, such as 1g (selects the classic builder)"},
    {"metadata-file", 0, FlagType::kString,
     "Write build metadata, such as the image digest, to this file as JSON"},
    {"network", 0, FlagType::kString, "Network for RUN instructions: default, none, host or a network name"},
    {"no-cache", 0, FlagType::kBool, "Build without the cache"},
    {"no-cache-filter", 0, FlagType::kCommaList, "Build these stages without the cache"},
    {"output", 'o', FlagType::kStringList,
     "Export the build result to a directory or another destination (DIR or type=TYPE,dest=PATH)"},
    {"platform", 0, FlagType::kCommaList,
     "Platforms to build for, such as linux/amd64,linux/arm64 (default: the daemon's platform)"},
    {"progress", 0, FlagType::kString, "Format of the progress output: auto, plain, tty, quiet or rawjson",
     "auto"},
    {"provenance", 0, FlagType::kString, "Add a provenance attestation; only \"false\" is supported"},
    {"pull", 0, FlagType::kBool, "Check the registry for newer versions of the base images"},
    {"push", 0, FlagType::kBool, "Push the image to its registry after the build"},
    {"quiet", 'q', FlagType::kBool, "Hide the build output and print only the image ID"},
    {"rm", 0, FlagType::kBool,
     "Remove the classic builder's intermediate containers after a successful build", "true"},
    {"sbom", 0, FlagType::kString, "Add a software bill of materials; only \"false\" is supported"},
    {"secret", 0, FlagType::kStringList,
     "Provide a secret to RUN --mount=type=secret (id=NAME,src=FILE or id=NAME,env=VARIABLE)"},
    {"shm-size", 0, FlagType::kBytes, "Size of /dev/shm for RUN instructions, such as 128m (default 64m)"},
    {"squash", 0, FlagType::kBool, "Merge the new layers into one (classic builder only)"},
    {"ssh", 0, FlagType::kStringList,
     "Provide an SSH agent or key to RUN --mount=type=ssh (default, NAME=SOCKET or NAME=KEYFILE)"},
    {"tag", 't', FlagType::kStringList, "Name the image (NAME[:TAG]); repeat for several names"},
    {"target", 0, FlagType::kString, "Name of the Dockerfile stage to build (default: the last stage)"},
    {"ulimit", 0, FlagType::kStringList, "Set a ulimit for RUN instructions (NAME=SOFT[:HARD])"},
};

Flags build_flags() { return kBuildFlags; }

static std::string find_first_set_flag(const Args& args, std::span<const std::string_view> flags) {
  const auto found = std::ranges::find_if(flags, [&](std::string_view flag) { return args.has(flag); });
  return found == flags.end() ? "" : std::string(*found);
}

// Returns a given flag that selects the classic builder, or an empty string. --squash and --force-rm do not
// select it, although they have no effect with BuildKit.
static std::string find_classic_only_flag(const Args& args) {
  constexpr std::string_view kResourceFlags[] = {"cpu-period",  "cpu-quota",   "cpu-shares", "cpuset-cpus",
                                                 "cpuset-mems", "memory-swap", "memory"};
  // BuildKit has no intermediate containers to keep, no resource limits and no user-defined networks.
  if (args.has("rm") && !args.get_bool("rm")) return "rm";
  const std::string network = args.get("network");
  const bool is_builtin_network =
      network.empty() || network == "default" || network == "none" || network == "host";
  return is_builtin_network ? find_first_set_flag(args, kResourceFlags) : "network";
}

// Returns the first given flag that only BuildKit supports, or an empty string.
static std::string find_buildkit_only_flag(const Args& args) {
  constexpr std::string_view kBuildKitOnlyFlags[] = {
      "allow",         "annotation",      "attest", "build-context", "cache-to", "call",   "check",
      "metadata-file", "no-cache-filter", "output", "provenance",    "push",     "secret", "ssh"};
  return find_first_set_flag(args, kBuildKitOnlyFlags);
}

namespace {

std::string format_targets(const Json& result) {
  TableRows rows{{"TARGET", "DESCRIPTION"}};
  for (const auto& target : array_at(result, {"targets"})) {
    std::string name = string_at(target, {"name"});
    if (string_at(target, {"default"}) == "true") name += name.empty() ? "(default)" : " (default)";
    rows.push_back({name, string_at(target, {"description"})});
  }
  return format_table(rows, {.gap = 1});
}

// Formats the result of --call outline: the target, and the build arguments, secrets and SSH keys it uses.
std::string format_outline(const Json& result) {
  const std::string name = string_at(result, {"name"}), description = string_at(result, {"description"});
  std::string out;
  if (!name.empty() || !description.empty()) {
    TableRows header{{"TARGET:", name.empty() ? "(default)" : name}};
    if (!description.empty()) header.push_back({"DESCRIPTION:", description});
    out += format_table(header) + "\n";
  }
  TableRows arguments{{"BUILD ARG", "VALUE", "DESCRIPTION"}};
  for (const auto& entry : array_at(result, {"args"}))
    arguments.push_back(
        {string_at(entry, {"name"}), string_at(entry, {"value"}), string_at(entry, {"description"})});
  // A table that has only its heading row is left out.
  if (arguments.size() > 1) out += format_table(arguments) + "\n";
  for (const auto& [field, heading] : {std::pair{"secrets", "SECRET"}, {"ssh", "SSH"}}) {
    TableRows rows{{heading, "REQUIRED"}};
    for (const auto& entry : array_at(result, {field}))
      rows.push_back({string_at(entry, {"name"}), string_at(entry, {"required"})});
    if (rows.size() > 1) out += format_table(rows) + "\n";
  }
  return out;
}

// Formats the lint warnings of --check, each with an excerpt of the Dockerfile, whose text is in the result.
std::string format_checks(const Json& result, const std::string& dockerfile) {
  const auto& warnings = array_at(result, {"warnings"});
  if (warnings.empty()) return "Check complete, no warnings found.\n";
  std::string out = warnings.size() == 1 ? "Check complete, 1 warning has been found!\n"
                                         : "Check complete, " + std::to_string(warnings.size()) +
                                               " warnings have been found!\n";
  const auto& sources = array_at(result, {"sources"});
  const std::string text =
      sources.empty() ? "" : base64_decode(string_at(sources.front(), {"data"})).value_or("");
  for (const auto& entry : warnings) {
    const std::string url = string_at(entry, {"url"});
    out += "\nWARNING: " + string_at(entry, {"ruleName"}) + (url.empty() ? "" : " - " + url) + "\n" +
           string_at(entry, {"detail"}) + "\n";
    const auto& ranges = array_at(entry, {"location", "ranges"});
    if (!ranges.empty())
      out +=
          format_source_excerpt(dockerfile, text, static_cast<int>(int_at(ranges.front(), {"start", "line"})),
                                static_cast<int>(int_at(ranges.back(), {"end", "line"})));
  }
  return out;
}

// Prints the result of a frontend subrequest, which --check and --call send instead of a build, and returns
// the exit code. `dockerfile` is the path to show to the user.
int print_subrequest_result(const std::map<std::string, std::string>& metadata,
                            const std::string& dockerfile) {
  const auto value = [&](const char* name) {
    const auto found = metadata.find(name);
    return found == metadata.end() ? std::string() : found->second;
  };
  // The client formats the JSON result, whose members show which subrequest it belongs to. The frontend's own
  // text is the fallback.
  const auto result = parse_json(value("result.json"));
  std::string out = value("result.txt");
  if (result && result->is_object()) {
    const JsonObject& fields = result->get_object();
    out = fields.contains("warnings")  ? format_checks(*result, dockerfile)
          : fields.contains("targets") ? format_targets(*result)
                                       : format_outline(*result);
  }
  std::fputs(escape_control_characters(out).c_str(), stdout);
  return static_cast<int>(parse_int(value("result.statuscode")).value_or(0));
}

// Returns the content of --metadata-file.
std::string format_metadata(const BuildResult& build_result) {
  JsonObject out{{"buildx.build.ref", "default/default/" + build_result.ref}};
  for (const auto& [name, value] : build_result.exported) {
    // The builder sends a descriptor as base64-encoded JSON. The file contains it as an object.
    const auto decoded = name.ends_with(".descriptor") ? base64_decode(value) : std::nullopt;
    const auto json = decoded ? parse_json(*decoded) : Result<Json>(Json(value));
    out[name] = json ? *json : Json(value);
  }
  return format_json_indented(out, "  ");
}

// Returns the image ID (the config digest), or else the manifest digest, or "" if no image was exported.
std::string find_image_digest(const BuildResult& build_result) {
  for (const char* name : {"containerimage.config.digest", "containerimage.digest"})
    if (const auto found = build_result.exported.find(name); found != build_result.exported.end())
      return found->second;
  return "";
}

// Prints why the build failed and returns the exit code: 130 (128 + SIGINT) if it was cancelled, or else 1.
int report_failure(const Trace& trace, const BuildResult& build_result, bool full_log) {
  print_failed_step(trace, full_log);
  const SourceLocation& location = build_result.location;
  if (location.first_line > 0)
    std::fputs(escape_control_characters(format_source_excerpt(location.file, location.content,
                                                               location.first_line, location.last_line))
                   .c_str(),
               stderr);
  print_error("ERROR: failed to build: failed to solve: " + build_result.error);
  return build_result.cancelled ? 130 : 1;
}

// Names the image in the index.json of an `--output type=oci,tar=false` directory, because the builder writes
// only the blobs. It does nothing if the build has no such output.
Result<> tag_oci_layout(const BuildRequest& request, const BuildResult& build_result) {
  const auto directory = request.resources.content_stores.find("export");
  const auto descriptor = build_result.exported.find("containerimage.descriptor");
  if (directory == request.resources.content_stores.end() || descriptor == build_result.exported.end())
    return {};
  // The layout stores only the tag of each name. An image without a name gets the tag "latest".
  const auto names = build_result.exported.find("image.name");
  for (const auto& name : split(names == build_result.exported.end() ? ":latest" : names->second, ','))
    TRYV(ContentStore(directory->second)
             .tag(base64_decode(descriptor->second).value_or(""), name.substr(name.rfind(':') + 1)));
  return {};
}

// Runs the build over `connection`, shows its progress, and then writes the outputs that are the client's
// job: the tags of local exports, --iidfile and --metadata-file. Returns the exit code.
Result<int> build_with_buildkit(Session& session, client::HijackedConnection connection) {
  if (session.args.get_bool("squash"))
    print_error(
        "WARNING: --squash has no effect with BuildKit: use a multi-stage Dockerfile, or DOCKER_BUILDKIT=0");
  auto request = make_build_request(session);
  if (!request) return fail(request.error().code, "ERROR: failed to build: " + request.error().message);
  const bool quiet = session.args.get_bool("quiet");
  std::string progress_mode = session.args.get("progress");
  if (!session.args.has("progress") && !client::get_env("BUILDKIT_PROGRESS").empty())
    progress_mode = client::get_env("BUILDKIT_PROGRESS");
  if (quiet && session.args.has("progress") && progress_mode != "quiet" && progress_mode != "auto")
    return fail(Code::kInvalid, "ERROR: progress=" + progress_mode + " and quiet cannot be used together");
  if (quiet) progress_mode = "quiet";
  Trace trace;
  TRY(const auto display, make_display(progress_mode, trace));
  TRY(const BuildResult build_result,
      run_build(session.client, std::move(connection), *request, trace, *display));
  // The plain display has already printed the whole log of the failed step, so only its end is repeated.
  if (build_result.failed)
    return report_failure(trace, build_result, /*full_log=*/progress_mode != "plain" && ::isatty(2));
  // The builder has written only the blobs of a local cache export. The client tags its manifest.
  if (const auto cache = build_result.exported.find("cache.manifest"); cache != build_result.exported.end())
    for (const auto& [dir, tag] : request->cache_tags) TRYV(ContentStore(dir).tag(cache->second, tag));
  TRYV(tag_oci_layout(*request, build_result));
  // A subrequest, such as --check, builds no image and only prints its result.
  if (request->is_subrequest())
    return print_subrequest_result(build_result.frontend_metadata, request->dockerfile);
  if (progress_mode != "quiet" && progress_mode != "rawjson")
    print_warnings(trace, session.args.get_bool("debug"));
  const std::string image = find_image_digest(build_result);
  if (quiet) std::puts(image.c_str());
  if (session.args.has("iidfile")) TRYV(write_file(session.args.get("iidfile"), image, 0644));
  const auto write_metadata = [&build_result](int fd) {
    return write_all(fd, format_metadata(build_result));
  };
  if (session.args.has("metadata-file"))
    TRYV(write_output_file(session.args.get("metadata-file"), 0644, write_metadata));
  return 0;
}

}  // namespace

// Like the Docker CLI, the client selects the classic builder if DOCKER_BUILDKIT is false.
Result<int> build_image(Session& session) {
  const std::string buildkit_setting = client::get_env("DOCKER_BUILDKIT");
  const std::string classic_flag = find_classic_only_flag(session.args),
                    buildkit_flag = find_buildkit_only_flag(session.args);
  const auto reject = [&](const std::string& reason) {
    return fail(Code::kInvalid, "--" + buildkit_flag + " requires BuildKit, but " + reason);
  };
  if (!classic_flag.empty() || parse_bool(buildkit_setting) == false) {
    if (buildkit_flag.empty()) return build_classic(session);
    return reject(classic_flag.empty() ? "DOCKER_BUILDKIT=" + buildkit_setting +
                                             " selects the classic builder; unset the variable"
                                       : "--" + classic_flag + " requires the classic builder");
  }
  // kUnsupported means that the daemon has no BuildKit, so the client falls back to the classic builder.
  auto connection = connect_builder(session.client);
  if (connection) return build_with_buildkit(session, std::move(*connection));
  if (connection.error().code != Code::kUnsupported) return fail(connection.error());
  return buildkit_flag.empty() ? build_classic(session) : reject("the daemon has only the classic builder");
}

}  // namespace panal::cli
