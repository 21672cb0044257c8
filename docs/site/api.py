"""A MkDocs hook that appends the calls and schemas of the OpenAPI contract to the introduction in reference/api.md.

It writes plain Markdown, so the site's search finds each field. A schema appears only once, and the calls link to it.
"""
import json
import re
from pathlib import Path

import yaml

CONTRACT = Path(__file__).resolve().parents[2] / 'openapi/grapevine.yaml'


def on_page_markdown(markdown, page, config, files):
    if page.file.src_uri != 'reference/api.md':
        return markdown
    contract = yaml.safe_load(CONTRACT.read_text(encoding='utf-8'))
    return '\n\n'.join(filter(None, [markdown.rstrip(), *reference(contract)]))


def reference(contract):
    yield 'A name in bold is required in a request, and is always present in a response. Errors have the schema [Problem](#problem).'
    for tag in contract['tags']:
        # The prefix keeps the anchor apart from that of a schema with the same name.
        yield f"## Calls for {tag['name']}"
        yield description(tag)
        for path, methods in contract['paths'].items():
            for method, operation in methods.items():
                if operation['tags'][0] == tag['name']:
                    yield from call(f'{method.upper()} {path}', operation, contract)
    yield '## Schemas'
    for name, schema in sorted(contract['components']['schemas'].items()):
        yield f'### {name}'
        yield description(schema)
        yield table(['Field', 'Type', 'Meaning'], fields(schema)) if 'properties' in schema else f'Type: {type_of(schema)}'


def call(request_line, operation, contract):
    yield f"### {operation['summary']}"
    yield f"`{request_line}` needs the right `{operation['security'][0]['key'][0]}`."
    yield description(operation)
    parameters = [resolve(parameter, contract) for parameter in operation.get('parameters', [])]
    if parameters:
        rows = [[label(it['name'], it.get('required')), it['in'], type_of(it['schema']), description(it)] for it in parameters]
        yield table(['Parameter', 'In', 'Type', 'Meaning'], rows)
    messages = {'Request': operation['requestBody']} if 'requestBody' in operation else {}
    messages |= {status: response for status, response in operation['responses'].items() if status < '400'}
    yield table(['Message', 'Body', 'Meaning'], [message_row(name, resolve(it, contract)) for name, it in messages.items()])


def message_row(name, message):
    bodies = [f"{type_of(body.get('schema', {}))} as `{media_type}`" for media_type, body in message.get('content', {}).items()]
    return [name, ', or '.join(bodies), description(message)]


def fields(schema, prefix=''):
    for name, field in schema.get('properties', {}).items():
        yield [label(prefix + name, name in schema.get('required', [])), type_of(field), description(field)]
        yield from fields(field.get('items', {}), f'{prefix}{name}[].')
        for choice in [field, *field.get('anyOf', [])]:
            yield from fields(choice, f'{prefix}{name}.')


def type_of(schema):
    if '$ref' in schema:
        name = schema['$ref'].rpartition('/')[2]
        return f'[{name}](#{name.lower()})'
    if 'anyOf' in schema:
        return ' or '.join(map(type_of, schema['anyOf']))
    if values := schema.get('enum') or schema.get('x-extensible-enum'):
        return ', '.join(f'`{value if isinstance(value, str) else json.dumps(value)}`' for value in values)
    match schema.get('type', 'any'):
        case list(names):
            return ' or '.join(type_of(schema | {'type': name}) for name in names)
        case 'array':
            return 'list of ' + type_of(schema.get('items', {}))
        case 'string':
            return schema.get('format', 'string')
        case name:
            return name


def label(name, is_required):
    return f'**`{name}`**' if is_required else f'`{name}`'


def description(node):
    """The contract has plain text, so this escapes what Markdown would interpret."""
    text = ' '.join(node.get('description', '').split())
    return re.sub(r'[*|]', r'\\\g<0>', text).replace('<', '&lt;')


def resolve(node, contract):
    if '$ref' not in node:
        return node
    *_, section, name = node['$ref'].split('/')
    return contract['components'][section][name]


def table(head, rows):
    return '\n'.join(f"| {' | '.join(cells)} |" for cells in [head, ['---'] * len(head), *rows])
