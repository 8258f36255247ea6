"""`system prune` with filters."""


import test_build


class SystemPruneTest(test_build.BuildCase):
    def make(self):
        for name in ("keep", "drop"):
            label = f"--label=use={name}"
            self.docker("create", "--name", name, label, "alpine").check()
            self.docker("network", "create", label, name).check()
            self.docker("volume", "create", label).check()
            self.build(f"FROM alpine\nLABEL use={name}\nRUN echo {name} > /file\n", tag=name).check()

    def left(self):
        return [sorted(set(self.docker(*command).check().out.split()) & {"keep", "drop"}) for command in
                (("ps", "-a", "--format", "{{.Names}}"), ("network", "ls", "--format", "{{.Name}}"), ("volume", "ls", "--format", "{{.Label \"use\"}}"), ("images", "--format", "{{.Repository}}"))]

    def test_with_filters(self):
        for chosen in ("label=use=drop", "label!=use=keep"):
            with self.subTest(chosen):
                self.make()
                self.docker("system", "prune", "-af", "--volumes", "--filter", chosen).check()
                self.assertEqual(self.left(), [["keep"]] * 4)
                self.assertIn("Using cache", self.build("FROM alpine\nLABEL use=keep\nRUN echo keep > /file\n", tag="keep").check().out)
                self.host.remove_everything()
        self.make()
        self.docker("system", "prune", "-af", "--filter", "until=1h").check()
        self.assertEqual(self.left(), [["drop", "keep"]] * 4)
