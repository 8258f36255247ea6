// --link, Docker's old way to tell one container of another: environment variables. Pure.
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
/// "db:alias", "db" or "/db:/web/alias" as inspect shows it.
Result<Link> parse_link(const std::string& text);

/// Records name other containers: in links, and in "container:NAME" for a shared namespace. Whether this one
/// names another so; and what it says once container `id` is no more called `old` but `name`.
bool refers_to(const Container& c, const std::string& name);
void rename_references(Container& c, const std::string& id, const std::string& old_name,
                       const std::string& new_name);

/// Variables of `other` at `address`, known as `alias` in the container called `name`.
std::vector<std::string> link_variables(const std::string& name, const std::string& alias,
                                        const std::string& address, const ContainerConfig& target);

}  // namespace panal
