"""The Unix socket on which the exporter requests a current status, before it approves a reboot."""
import os
from contextlib import suppress
from select import select
from socket import AF_UNIX, SHUT_RDWR, socket
from typing import List, Optional

from .system import output_path


class RefreshSocket:
    """Serves one refresh request at a time. Connecting is the request: no data is ever read from a client."""

    def __init__(self) -> None:
        path = output_path('questions')
        with suppress(FileNotFoundError):
            os.remove(path)
        self.listener = socket(AF_UNIX)
        self.listener.bind(path)
        os.chmod(path, 0o660)
        self.listener.listen()
        # The client that is waiting for a reply. Further clients wait in the listen queue.
        self.client: Optional[socket] = None

    def get_descriptors(self) -> List[int]:
        """Returns the file descriptors that become readable when accept() has work to do."""
        return [] if self.client else [self.listener.fileno()]

    def accept(self) -> bool:
        """Accepts the next request. Returns False if its client has already disconnected."""
        client, _ = self.listener.accept()
        if select([client], [], [], 0)[0]:
            client.close()
            return False
        self.client = client
        return True

    def reply(self) -> None:
        """Confirms to the waiting client, if there is one, that the current status has been published."""
        if self.client:
            with suppress(OSError):
                self.client.sendall(b'done')
                # close() is not enough: a prediction process may have inherited the connection.
                self.client.shutdown(SHUT_RDWR)
            self.client.close()
            self.client = None
