"""Mocks of a webhook, Slack, Telegram, PagerDuty, Opsgenie and a mail server.

Prints each message as a line of JSON. An HTTP request is answered REPLY_SECONDS after that.

Usage: receivers.py HTTP_PORT SMTP_PORT REPLY_SECONDS
"""
import email.policy
import json
import socketserver
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler

http_port, smtp_port, reply_seconds = map(int, sys.argv[1:])
output_lock = threading.Lock()


def record(service, fields):
    with output_lock:
        print(json.dumps({'service': service, 'fields': fields}), flush=True)


def read_fields(path, body):
    """Both pagers get the same fields: an action, the key of the incident, and its title."""
    match path.split('/')[1:]:
        case ['slack']:
            return body['attachments'][0]
        case ['pagerduty']:
            return {'action': body['event_action'], 'key': body['dedup_key'],
                    'title': body['payload']['summary']}
        case ['opsgenie', 'v2', 'alerts']:
            return {'action': 'trigger', 'key': body['alias'], 'title': body['message'],
                    'description': body.get('description')}
        case ['opsgenie', 'v2', 'alerts', alias, action] if action.startswith('close'):
            return {'action': 'resolve', 'key': alias}
    return body


class HttpHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        service = self.path.split('/')[1]
        body = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        record(service, read_fields(self.path, body))
        time.sleep(reply_seconds)
        sent = {'ok': True, 'result': {'message_id': 1, 'chat': {'id': 1}}}
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(b'ok' if service == 'slack' else json.dumps(sent).encode())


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


http = socketserver.ThreadingTCPServer(('127.0.0.1', http_port), HttpHandler)
threading.Thread(target=http.serve_forever, daemon=True).start()
socketserver.ThreadingTCPServer(('127.0.0.1', smtp_port), MailHandler).serve_forever()
