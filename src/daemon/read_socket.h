// Serves the socket that containers with the label panal.api=read get. It listens once the first of them
// exists.
//
// A socket's file cannot be used again after its process has ended, and a container keeps the file that it
// has mounted. Each daemon therefore mounts its socket on top of the previous one, and the kernel propagates
// that mount into the running containers.
#pragma once
#include "api/api.h"
#include "sys/http/server.h"

namespace panal {

class ReadSocket {
 public:
  ReadSocket(AsioLoop& loop, std::string directory, Api& api);

  // Returns the path that containers mount, with the propagation "rslave".
  Result<std::string> open();
  void stop() { server_.stop(); }

 private:
  Result<Fd> create_socket() const;

  const std::string directory_;
  const std::string path_;
  HttpServer server_;
  bool is_open_ = false;
};

}  // namespace panal
