// Parses legacy links (--link), builds their environment variables, and updates the references between
// containers after a rename. These functions do no I/O.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/container.h"

namespace panal {

struct Link {
  std::string target, alias;
};
// Parses "db", "db:alias", or "/db:/web/alias", the form that inspect returns.
Result<Link> parse_link(const std::string& text);

// Records refer to other containers by name, in links and in "container:NAME" namespace modes. refers_to()
// finds such references, and rename_references() rewrites them after container `id` is renamed.
bool refers_to(const Container& c, const std::string& name);
void rename_references(Container& c, const std::string& id, const std::string& old_name,
                       const std::string& new_name);

// Returns the variables that describe `target`, which is reachable at `address`, to the container `name` that
// knows it as `alias`.
std::vector<std::string> link_variables(const std::string& name, const std::string& alias,
                                        const std::string& address, const ContainerConfig& target);

}  // namespace panal
