"""Published ports that have no listener or no binding."""

from case import EngineCase


class PublishedPortTest(EngineCase):
    def test_a_log_collector_may_still_be_starting(self):
        logged = ("run", "-d", "--log-driver", "fluentd", "alpine", "true")
        self.assertFails(self.docker(*logged), "failed to initialize logging driver", code=125)
        self.docker("run", "-d", "-p", "24224:24224", "alpine", "sleep", "1000").check()
        self.docker(*logged).check()

    def test_an_empty_list_of_bindings_publishes_nothing(self):
        body = {"Image": "alpine", "Cmd": ["sleep", "1000"], "ExposedPorts": {"80/tcp": {}, "81/tcp": {}},
                "HostConfig": {"PortBindings": {"80/tcp": [], "81/tcp": [{}]}}}
        self.host.api("POST", "/containers/create?name=web", body).expect(201)
        self.docker("start", "web").check()
        self.assertEqual([port for port, bindings in self.host.inspect("web")["NetworkSettings"]["Ports"].items() if bindings], ["81/tcp"])
