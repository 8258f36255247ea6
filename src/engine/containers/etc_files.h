// Generates a container's /etc/hosts, /etc/hostname and /etc/resolv.conf. Each start writes them from
// scratch. Updates to a running container preserve its own edits, which are found by comparing with a copy of
// the last generated text.
//
// A container with --network container:X mounts the files of X, so that it sees later changes, such as those
// of a VPN client.
#pragma once
#include "engine/containers/container_host.h"
#include "engine/containers/container_links.h"

namespace panal {

class EtcFiles {
 public:
  struct Deps {
    const Records& records;
    const Networks& networks;
    const EmbeddedResolver& resolver;
    const ContainerLinks& links;
  };
  EtcFiles(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // Creates the three files for a container that is about to start, or updates the hosts file and resolv.conf
  // of a running one. `c` may be a draft that is about to replace the stored record.
  Result<> write(const Container& c);
  // Updates only the resolv.conf of a running container, after the host's has changed.
  Result<> update_resolv_conf(const Container& c) { return update_resolv_conf(c, c); }
  // Updates the containers that link to `target`, which has started or changed its address.
  void update_linking_containers(const Container& target);
  // Deletes the three files, so that the next write() creates new ones.
  void remove(const Container& c);
  // Returns whether the container's resolv.conf lists the embedded DNS server. A restarted daemon must then
  // serve DNS to it, even if the container would no longer need it.
  bool lists_embedded_resolver(const Container& c);

 private:
  std::string hosts_text(const Container& c) const;
  Result<> create(const Container& c);
  Result<> update_hosts(const Container& c, const Container& stored);
  Result<> update_resolv_conf(const Container& c, const Container& stored);
  Result<> write_in_place(const Container& c, const std::string& path, const std::string& text);

  const ContainerHost& host_;
  Deps deps_;
};

}  // namespace panal
