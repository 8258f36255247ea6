// Attaching to containers: for run, start and attach.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

struct TalkWish {
  std::string id;
  bool input = false, output = true, errors = true;
  bool terminal = false;  // the program has one
  bool removed = false;   // the container is removed when it ends
  bool starts = false;    // it does not run yet
};

/// The program's exit code; 0 if the user leaves it alone. An error is the engine's when it does not start.
Result<int> talk_to_container(Session& s, const TalkWish& wish);
/// --detach-keys, the settings' or ctrl-p,ctrl-q.
Result<std::string> detach_keys(const Session& s);
std::string platform_of(const Args& args);

}  // namespace panal::cli
