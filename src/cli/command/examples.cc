#include "cli/command/examples.h"

#include <utility>

namespace panal::cli {

namespace {

constexpr Example kExamples[] = {
    {"container run", "Open a shell in a temporary container", "--rm -it alpine sh"},
    {"container run", "Run a web server in the background on port 8080", "-d --name web -p 8080:80 nginx"},
    {"container ls", "List the containers that have exited", "--filter status=exited"},
    {"container logs", "Show the last 20 lines and follow new output", "--tail 20 -f web"},
    {"container exec", "Open a shell in the container \"web\"", "-it web sh"},
    {"container stop", "Give the container 30 seconds to shut down", "-t 30 web"},
    {"container rm", "Remove a container even if it is running", "-f web"},
    {"container cp", "Copy a file from a container to the current directory", "web:/etc/nginx/nginx.conf ."},
    {"container top", "Watch the swarm's nodes and services", ""},
    {"container top", "List the processes in the container \"web\"", "web"},
    {"image ls", "List all local tags of alpine", "alpine"},
    {"image build", "Build the Dockerfile in the current directory", "-t myapp:1.0 ."},
    {"image pull", "Pull a tag from Docker Hub", "nginx:alpine"},
    {"image push", "Push an image to a private registry", "registry.example.com/myapp:1.0"},
    {"image tag", "Name an image for a private registry", "myapp:1.0 registry.example.com/myapp:1.0"},
    {"login", "Log in with a token from a file",
     "-u alice --password-stdin registry.example.com < token.txt"},
    {"inspect", "Print only the status of a container", "--format '{{.State.Status}}' web"},
    {"status", "See whether everything works", ""},
    {"status", "Get all rows, for a script", "--format json"},
    {"timeline", "See what has happened to the project \"shop\" overnight", "shop --since 12h"},
    {"service logs", "Search the output of current and replaced tasks", "--grep timeout shop_web"},
    {"system prune", "Also remove all unused images, without a prompt", "--all --force"},
    {"completion", "Install completion for bash", "bash > /etc/bash_completion.d/panal"},
    {"network create", "Create a network that spans the swarm", "--driver overlay backend"},
    {"ingress acme", "Get certificates, including wildcards, through Cloudflare's DNS",
     "--accept-terms --dns-provider cloudflare --dns-credentials dns.env"},
    {"ingress ls", "Print each host with the expiry date of its certificate",
     "--format '{{.Host}} {{.Expires}}'"},
    {"volume create", "Create a named volume", "data"},
    {"volume create", "Create a cluster volume that is copied to two other nodes every minute",
     "--driver panal --opt replicas=2 --opt interval=1m db"},
    {"volume status", "Show where the volume \"db\" is and how old its replicas are", "db"},
    {"volume move", "Move a volume and its service to node2", "db node2"},
    {"volume failover", "Continue on the newest replica after the volume's node has failed", "db"},
    {"volume snapshot", "Keep the current data under a name", "db before-upgrade"},
    {"volume snapshot", "Remove that snapshot", "--rm db before-upgrade"},
    {"volume backup", "Save the current data to a file", "-o db.tar.zst db"},
    {"volume restore", "Return to a snapshot", "db before-upgrade"},
    {"volume restore", "Restore a backup", "-i db.tar.zst db"},
    {"volume undelete", "Bring back the removed volume \"db\" as \"db2\"", "db db2"},
    {"volume adopt", "Convert the local volume \"db\" on node2", "--node node2 db"},
    {"context create", "Save an SSH connection to a server", "--docker host=ssh://admin@server production"},
    {"backup target", "Back up to S3 every night", "s3:https://s3.example.org/bucket --credentials s3-keys"},
    {"backup target", "Back up over SFTP", "sftp:backup@nas.example.org:panal --credentials id_ed25519"},
    {"backup restore", "Restore a whole backup on an empty machine",
     "s3:https://s3.example.org/bucket --credentials s3-keys"},
    {"backup restore", "Restore an earlier state of a volume as a new one",
     "--volume shop_db --at 48h --to shop_db_old"},
    {"backup restore", "Undo a bad upgrade", "--project shop --at yesterday"},
    {"backup restore", "Get one file back", "--volume wiki --path pages/start.txt --in-place"},
    {"backup files", "Find a deleted file", "invoice"},
    {"alerts add", "Send problems to a phone", "https://ntfy.example.org/ops"},
    {"alerts add", "Send problems by mail", "smtp://USER:PASSWORD@mail.example.org --to ops@example.org"},
    {"ui", "Keep the web UI always on, with a login", "enable"},
    {"ui", "Show its address", "status"},
    {"ui", "Switch it off again", "disable"},
    {"migrate", "See what would move, and what blocks the migration", "--dry-run"},
    {"migrate", "Migrate a swarm whose nodes accept the SSH user admin", "--ssh admin"},
    {"migrate", "Return to Docker", "back"},
    {"migrate", "Delete Docker's data, which ends the way back", "finish"},
    {"swarm init", "Create a swarm that other nodes reach at this address", "--advertise-addr 192.168.1.10"},
    {"swarm join-token", "Print the command that adds a worker", "worker"},
    {"swarm join", "Join the swarm of the manager at this address", "--token TOKEN 192.168.1.10:2377"},
    {"swarm floating-address", "Serve all sites and published ports at a free LAN address", "192.168.1.240"},
    {"swarm upgrade", "Upgrade a swarm of PCs and Raspberry Pis", "panal-1.0.0-linux-*.tar.gz"},
    {"node add", "Add two machines as workers", "pi@raspberrypi.local me@server"},
    {"node add", "Add a machine of another architecture", "--release ~/Downloads pi@raspberrypi.local"},
    {"node paths", "Show how node2 reaches the other nodes, and how they reach it", "node2"},
    {"node update", "Move all tasks off a node before maintenance", "--availability drain node2"},
    {"service create", "Run three replicas on port 8080 of every node",
     "--name web --replicas 3 -p 8080:80 nginx"},
    {"service update", "Deploy a new image, and roll back if it fails",
     "--image myapp:2.0 --update-failure-action rollback --wait web"},
    {"service scale", "Run five tasks of the service \"web\"", "web=5"},
    {"service rollback", "Undo the last update of the service \"web\"", "web"},
    {"service ps", "Show where the tasks run and why any of them failed", "--no-trunc web"},
    {"service logs", "Follow the logs of all tasks, starting ten minutes ago", "--since 10m -f web"},
    {"deploy", "Deploy the project in the current directory", ""},
    {"deploy", "Deploy each directory below apps, now and after each push",
     "--follow 'https://git.example.org/home.git#main:apps/*'"},
    {"stack rollback", "Undo the last deployment of the stack \"shop\"", "shop"},
    {"stack rollback", "Return the project \"shop\" to revision 4, with the data that it had then",
     "--data shop 4"},
    {"stack deploy", "Deploy the stack \"shop\" and wait for the result", "-c compose.yaml --wait shop"},
    {"secret create", "Store the content of a file as a secret", "db-password password.txt"},
    {"config create", "Store a configuration file in the swarm", "nginx-conf nginx.conf"},
    {"compose up", "Start the project in the background", "-d"},
    {"compose up", "Deploy the project to the swarm", "--swarm"},
    {"compose down", "Remove the project, including its volumes", "--volumes"},
    {"compose logs", "Follow the logs of one service", "-f web"},
    {"compose run", "Open a shell in a temporary container of a service", "--rm web sh"},
};

constexpr std::pair<std::string_view, std::string_view> kNotes[] = {
    {"container update",
     "Options that you omit keep their current values. The defaults apply to new containers."},
    {"node add",
     "Without a swarm, this creates one: on this machine, or on the first host if Panal is not installed "
     "here. "
     "After an interruption, run the same command again."},
    {"service update",
     "Options that you omit keep their current values. The defaults apply to new services."},
    {"status", "The exit code is 1 if there is a problem, as for the command doctor."},
    {"volume failover",
     "Switch the old node off first. If it is only unreachable, its task keeps writing to its own copy."},
    {"volume restore",
     "The volume's containers are stopped meanwhile. The replaced data is kept, and the output names it."},
    {"swarm upgrade",
     "Workers go first and the leader last. The command stops at the first failure; run it again to "
     "continue."},
    {"swarm update", "Options that you omit keep their current values. The defaults apply to a new swarm."},
};

}  // namespace

std::vector<Example> find_examples(std::string_view command) {
  std::vector<Example> out;
  for (const Example& example : kExamples)
    if (example.command == command) out.push_back(example);
  return out;
}

std::string format_example(const Example& example, const std::string& command_path) {
  return example.arguments.empty() ? command_path : command_path + " " + std::string(example.arguments);
}

std::string_view find_note(std::string_view command) {
  for (const auto& [name, note] : kNotes)
    if (name == command) return note;
  return "";
}

}  // namespace panal::cli
