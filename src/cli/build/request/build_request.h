// What `panal build` is asked for, as BuildKit's protocol has it.
#pragma once
#include "base/archive_magic.h"
#include "cli/build/session/session_server.h"
#include "cli/build/session/ssh_key_agent.h"
#include "cli/command/session.h"
#include "kit.pb.h"

namespace panal::cli {

struct BuildWish {
  explicit BuildWish(const Config& config) : offer{.config = config} {}
  ~BuildWish();
  BuildWish(BuildWish&&) = default;

  kit::SolveRequest request;  // but for the names of the build and its session
  Offer offer;
  std::string dockerfile;                         // as the user knows it
  std::vector<std::string> scratch;               // folders that go with the wish
  std::vector<KeyAgent> agents;                   // for --ssh with key files
  std::map<std::string, std::string> cache_tags;  // of folders that get the steps

  void set(const std::string& name, const std::string& value) {
    (*request.mutable_attributes())[name] = value;
  }
  bool is_question() const { return request.attributes().contains("requestid"); }
};

Result<BuildWish> build_wish(const Session& s);

/// The folder or address, and the Dockerfile.
Result<> add_context(const Session& s, BuildWish& wish);
/// --output, --push, --tag, --cache-to, --cache-from.
Result<> add_results(const Args& args, BuildWish& wish);
/// "type=local,dest=x" with names in small letters.
Result<std::map<std::string, std::string>> settings_of(const std::string& text);
/// Of a context: anything but a folder of this machine.
bool is_address(const std::string& place);
/// A folder that goes with the wish.
Result<std::string> scratch_folder(BuildWish& wish);
/// Up to so many bytes of stdin.
std::string read_begin(size_t bytes);

}  // namespace panal::cli
