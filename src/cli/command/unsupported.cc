#include "cli/command/unsupported.h"

#include <algorithm>

#include "base/text.h"

namespace panal::cli {

std::string_view why_missing(const std::vector<std::string>& words) {
  constexpr std::pair<std::string_view, std::string_view> kAll[] = {
      {"manifest", "use 'panal build --platform A,B --push -t NAME' to publish a multi-platform image"},
      {"trust",
       "Panal does not verify image signatures; use 'panal pull NAME@DIGEST' to pull an exact image"},
      {"plugin", "Panal does not run daemon plugins; its network, volume and log drivers are built in"},
      {"checkpoint", "Panal cannot save a running container's processes to disk"},
      {"bake", "use 'panal compose build' to build several images"},
      {"buildx", "use 'panal build' and 'panal builder prune', or install Docker's buildx plugin"},
      {"volume update", "only cluster volumes can be updated, and Panal does not support them"},
      {"compose publish",
       "keep Compose files in version control, and use 'panal compose push' to push their images"},
      {"compose bridge",
       "use 'panal compose up --swarm' or 'panal stack deploy' to run Compose files on a cluster"},
  };
  if (words.empty()) return "";
  const std::string two = words.size() > 1 ? words[0] + " " + words[1] : "";
  const auto found = std::ranges::find_if(
      kAll, [&](const auto& entry) { return entry.first == words[0] || entry.first == two; });
  return found == std::end(kAll) ? "" : found->second;
}

std::string with_reason(std::string_view command, const std::string& complaint) {
  struct Left {
    std::string_view command, flags, why;
  };
  constexpr std::string_view kOfCluster =
      "Panal has no cluster volumes; use an NFS volume ('--opt type=nfs') to share data between nodes";
  constexpr std::string_view kNewerApi =
      "it requires Engine API 1.52; use '--limit-memory' to limit a task's memory";
  constexpr Left kAll[] = {
      {"service create", "memory-swap memory-swappiness", kNewerApi},
      {"service update", "memory-swap memory-swappiness", kNewerApi},
      {"volume create",
       "availability group limit-bytes required-bytes scope secret sharing topology-preferred "
       "topology-required type",
       kOfCluster},
      {"volume ls", "cluster", kOfCluster},
      {"builder prune", "builder", "the daemon's builder is the only one, so omit the flag"},
      {"builder prune", "debug verbose", "use 'panal system df -v' to list the build cache"},
      {"compose build", "print",
       "Panal does not generate Bake files; use 'panal compose config' to show the build settings"},
  };
  constexpr std::string_view kUnknown = "unknown flag: --";
  if (!complaint.starts_with(kUnknown)) return complaint;
  const std::string first = complaint.substr(0, complaint.find('\n'));
  for (const Left& left : kAll) {
    const std::vector<std::string> flags = split(left.flags, ' ');
    const bool is_it = std::ranges::find(flags, first.substr(kUnknown.size())) != flags.end();
    if (is_it && left.command == command)
      return first.substr(first.find("--")) + " is not supported: " + std::string(left.why);
  }
  return complaint;
}

}  // namespace panal::cli
