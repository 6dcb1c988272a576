"""Mocks of a webhook, Slack, Telegram and a mail server. Prints each message as a line of JSON.

Usage: receivers.py HTTP_PORT SMTP_PORT
"""
import email.policy
import json
import socketserver
import sys
import threading
from http.server import BaseHTTPRequestHandler

output_lock = threading.Lock()


def record(receiver, fields):
    with output_lock:
        print(json.dumps({'receiver': receiver, 'fields': fields}), flush=True)


class ChatHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        receiver = self.path.split('/')[1]
        body = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        record(receiver, body['attachments'][0] if receiver == 'slack' else body)
        sent = {'ok': True, 'result': {'message_id': 1, 'chat': {'id': 1}}}
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(b'ok' if receiver == 'slack' else json.dumps(sent).encode())


class MailHandler(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b'220 ready\r\n')
        for line in self.rfile:
            if line.startswith(b'DATA'):
                self.wfile.write(b'354 continue\r\n')
                data = b''.join(iter(self.rfile.readline, b'.\r\n'))
                mail = email.message_from_bytes(data, policy=email.policy.default)
                parts = {part.get_content_subtype(): part.get_content()
                         for part in mail.iter_parts()}
                record('mail', {'subject': mail['Subject'], **parts})
            self.wfile.write(b'221 bye\r\n' if line.startswith(b'QUIT') else b'250 ok\r\n')


chat = socketserver.ThreadingTCPServer(('127.0.0.1', int(sys.argv[1])), ChatHandler)
threading.Thread(target=chat.serve_forever, daemon=True).start()
socketserver.ThreadingTCPServer(('127.0.0.1', int(sys.argv[2])), MailHandler).serve_forever()
