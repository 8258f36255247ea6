// Reads and completes the request that creates a container of a resolved service. This code does no I/O.
#pragma once
#include "project/model/release.h"

namespace panal::project {

// With this key in its request, a container gets that image whatever the tag names. Only Panal knows it.
constexpr const char* kImageIdKey = "PanalImageID";

struct NamespaceKind {
  const char* field;  // in a Compose file
  const char* key;    // in HostConfig
  const char* name;
};
constexpr NamespaceKind kNamespaceKinds[] = {{"network_mode", "NetworkMode", "network"},
                                             {"pid", "PidMode", "PID namespace"},
                                             {"ipc", "IpcMode", "IPC namespace"}};
// Returns the ID, name or placeholder of the container whose namespace a request or an inspected container
// shares, or an empty string.
std::string find_namespace_owner(const Json& container, const NamespaceKind& kind);

std::string make_id_placeholder(const std::string& service);
std::string replace_text(std::string text, const std::string& from, const std::string& to);
using OwnerIds = std::map<std::string, std::string>;  // of the first container, by service
std::string fill_in_owners(std::string text, const ResolvedService& service, const OwnerIds& ids);
std::vector<std::string> list_config_hashes(const ResolvedService& service, const OwnerIds& ids);

// Returns an empty object for a text that is none.
Json parse_request(const std::string& text);
// Creates the objects that are missing on the way.
JsonObject& edit_object(Json& json, JsonPath path);

Mounts list_mounts(const Json& request);
void change_mount_sources(
    Json& request, const std::function<std::string(const std::string& target, const std::string& source)>&);
// Adds the anonymous volumes of `earlier` that the request has no other source for.
void inherit_volumes(Json& request, const Mounts& earlier);
std::vector<compose::InjectedFile> decode_injected_files(const ResolvedService& service);

std::string name_container(const ResolvedService& service, int number);
// `earlier` are the mounts of the container that it replaces.
JsonObject make_request(const ResolvedService& service, int number, const OwnerIds& ids,
                        const Mounts& earlier);

// Returns a project that has only the hooks and the dependencies of the services.
compose::Project make_lifecycle(const std::string& name, const Release& release);

}  // namespace panal::project
