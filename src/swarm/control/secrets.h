// Creates, updates and removes secrets and configs. Both are the same type of object, and `kind` selects
// between them. The content of an object can change only if it is versioned (see secret_versions.h).
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

struct SecretSpec {
  std::string name;
  std::string data;  // base64, as clients send it; empty in an update: keep the content
  Labels labels = {};
  std::string template_driver = {};  // "golang" or empty
};

// The new object is the first change of the command.
Result<Command> create_secret(const Context& context, Kind kind, const SecretSpec& spec);

struct SecretUpdate {
  uint64_t version = 0;            // of the object, as the client read it
  std::optional<SecretSpec> spec;  // nullopt: restore the content from before the last change
};
// Changes the labels in place. New content requires the label panal.versions; see secret_versions.h.
Result<Command> update_secret(const Context& context, Kind kind, const std::string& name,
                              const SecretUpdate& update);

struct SecretRemoval {
  Command command;
  std::vector<SecretObject> versions;  // the previous versions that the command also removes
};
// Fails while a service uses the object.
Result<SecretRemoval> remove_secret(const Context& context, Kind kind, const std::string& name);

}  // namespace panal::control
