// Draws the releases of the simulated stack. A sound one can always succeed, and a broken one never can.
//
// The stack has a database with a local volume or a bind mount, a migration as a job or a one-time command, a
// web server with a port or a route, a worker, dependencies, secrets and the options of a cluster volume. A
// release has new images, renames, removals, or a one-time command that becomes a job. A broken image
// crashes, exits with 0, fails its health check, listens elsewhere or never, is missing, or has no node.
#pragma once
#include "sim/random.h"
#include "sim/stacks/stack_file.h"

namespace panal::sim {

class Releases {
 public:
  // kOnlyImages changes no name and no mode, and neither adds nor removes a service.
  enum class Changes { kAny, kNoMode, kOnlyImages };

  explicit Releases(Random random) : random_(random) {}

  // A database that has to stay on one node gets `data_hostname`.
  StackFile first(const std::string& data_hostname);
  // At least one server gets a new image.
  StackFile next(StackFile file, Changes changes = Changes::kAny);
  // Breaks one service of `file`, which follows `previous`. Only an awaited deployment can detect that a
  // renamed server should not have exited.
  ShopRole break_service(StackFile& file, const StackFile& previous, bool is_awaited);
  // Gives the service a new image, whose behavior machine.h describes.
  void set_program(StackFile& file, ShopRole role, const std::string& program);

 private:
  void rename(StackFile& file, ShopRole role);
  std::string draw_fault(const StackFile& file, ShopRole role, bool is_new, bool is_awaited);

  Random random_;
  int version_ = 0;
  bool may_listen_late_ = false;
};

// Returns the name of the image without its tag.
inline std::string program_of(const StackFile::Entry& entry) {
  return entry.image.substr(0, entry.image.find(':'));
}

}  // namespace panal::sim
