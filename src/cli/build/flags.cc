#include <algorithm>

#include "cli/build/build.h"

namespace panal::cli {

static constexpr Flag kBuild[] = {
    {"add-host", 0, Kind::kList, "Add an /etc/hosts entry for RUN instructions (HOST:IP)"},
    {"allow", 0, Kind::kList, "Grant the build an extra privilege; only network.host is supported"},
    {"annotation", 0, Kind::kList, "Add an annotation to the image manifest (KEY=VALUE)"},
    {"attest", 0, Kind::kList, "Not supported: Panal does not create attestations"},
    {"build-arg", 0, Kind::kList, "Set the value of an ARG variable (NAME=VALUE)"},
    {"build-context", 0, Kind::kList,
     "Add a named build context for FROM and COPY --from (NAME=DIRECTORY, NAME=URL or "
     "NAME=docker-image://IMAGE)"},
    {"builder", 0, Kind::kText, "Builder to use; only \"default\", the daemon's builder, is supported"},
    {"cache-from", 0, Kind::kList,
     "Import build cache from an image, a registry or a directory (IMAGE, type=registry,ref=IMAGE or "
     "type=local,src=DIR)"},
    {"cache-to", 0, Kind::kList,
     "Export the build cache (type=inline, type=registry,ref=IMAGE or type=local,dest=DIR)"},
    {"call", 0, Kind::kText, "Analyze the Dockerfile instead of building it: check, outline or targets"},
    {"cgroup-parent", 0, Kind::kText, "Parent cgroup for RUN instructions"},
    {"check", 0, Kind::kSwitch, "Check the Dockerfile for problems without building it"},
    {"compress", 0, Kind::kSwitch, "Accepted for compatibility; the build context is not compressed"},
    {"cpu-period", 0, Kind::kInteger,
     "Length of a CPU scheduling period in microseconds (selects the classic builder)"},
    {"cpu-quota", 0, Kind::kInteger,
     "CPU time allowed per period in microseconds (selects the classic builder)"},
    {"cpu-shares", 'c', Kind::kInteger,
     "CPU weight relative to other containers (selects the classic builder)"},
    {"cpuset-cpus", 0, Kind::kText,
     "CPUs that RUN instructions may use, such as 0-3 (selects the classic builder)"},
    {"cpuset-mems", 0, Kind::kText,
     "NUMA memory nodes that RUN instructions may use, such as 0,1 (selects the classic builder)"},
    {"debug", 'D', Kind::kSwitch, "Show the details of build warnings"},
    {"disable-content-trust", 0, Kind::kSwitch,
     "Accepted for compatibility; image signatures are never verified", "true"},
    {"file", 'f', Kind::kText, "Path of the Dockerfile, or - for stdin (default PATH/Dockerfile)"},
    {"force-rm", 0, Kind::kSwitch,
     "Remove intermediate containers even if the build fails (classic builder only)"},
    {"iidfile", 0, Kind::kText, "Write the ID of the built image to this file"},
    {"label", 0, Kind::kList, "Add a label to the image (KEY=VALUE)"},
    {"load", 0, Kind::kSwitch, "Store the image in the daemon, which is the default output"},
    {"memory", 'm', Kind::kBytes,
     "Memory limit for RUN instructions, such as 512m (selects the classic builder)"},
    {"memory-swap", 0, Kind::kBytes, "Limit for memory plus swap, such as 1g (selects the classic builder)"},
    {"metadata-file", 0, Kind::kText, "Write build metadata, such as the image digest, to this file as JSON"},
    {"network", 0, Kind::kText, "Network for RUN instructions: default, none, host or a network name"},
    {"no-cache", 0, Kind::kSwitch, "Build without the cache"},
    {"no-cache-filter", 0, Kind::kWords, "Build these stages without the cache"},
    {"output", 'o', Kind::kList,
     "Export the build result to a directory or another destination (DIR or type=TYPE,dest=PATH)"},
    {"platform", 0, Kind::kWords,
     "Platforms to build for, such as linux/amd64,linux/arm64 (default: the daemon's platform)"},
    {"progress", 0, Kind::kText, "Format of the progress output: auto, plain, tty, quiet or rawjson", "auto"},
    {"provenance", 0, Kind::kText, "Add a provenance attestation; only \"false\" is supported"},
    {"pull", 0, Kind::kSwitch, "Check the registry for newer versions of the base images"},
    {"push", 0, Kind::kSwitch, "Push the image to its registry after the build"},
    {"quiet", 'q', Kind::kSwitch, "Hide the build output and print only the image ID"},
    {"rm", 0, Kind::kSwitch, "Remove the classic builder's intermediate containers after a successful build",
     "true"},
    {"sbom", 0, Kind::kText, "Add a software bill of materials; only \"false\" is supported"},
    {"secret", 0, Kind::kList,
     "Provide a secret to RUN --mount=type=secret (id=NAME,src=FILE or id=NAME,env=VARIABLE)"},
    {"shm-size", 0, Kind::kBytes, "Size of /dev/shm for RUN instructions, such as 128m (default 64m)"},
    {"squash", 0, Kind::kSwitch, "Merge the new layers into one (classic builder only)"},
    {"ssh", 0, Kind::kList,
     "Provide an SSH agent or key to RUN --mount=type=ssh (default, NAME=SOCKET or NAME=KEYFILE)"},
    {"tag", 't', Kind::kList, "Name the image (NAME[:TAG]); repeat for several names"},
    {"target", 0, Kind::kText, "Name of the Dockerfile stage to build (default: the last stage)"},
    {"ulimit", 0, Kind::kList, "Set a ulimit for RUN instructions (NAME=SOFT[:HARD])"},
};

Flags build_flags() { return kBuild; }

static std::string first_given(const Args& args, std::span<const std::string_view> flags) {
  const auto found = std::ranges::find_if(flags, [&](std::string_view flag) { return args.has(flag); });
  return found == flags.end() ? "" : std::string(*found);
}

std::string classic_flag(const Args& args) {
  constexpr std::string_view kLimits[] = {"cpu-period",  "cpu-quota",   "cpu-shares", "cpuset-cpus",
                                          "cpuset-mems", "memory-swap", "memory"};
  if (args.has("rm") && !args.on("rm")) return "rm";
  const std::string network = args.get("network");
  const bool is_plain = network.empty() || network == "default" || network == "none" || network == "host";
  return is_plain ? first_given(args, kLimits) : "network";
}

std::string modern_flag(const Args& args) {
  constexpr std::string_view kAll[] = {
      "allow",         "annotation",      "attest", "build-context", "cache-to", "call",   "check",
      "metadata-file", "no-cache-filter", "output", "provenance",    "push",     "secret", "ssh"};
  return first_given(args, kAll);
}

}  // namespace panal::cli
