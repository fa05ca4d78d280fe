// This file reads the description of the program, which is the OpenAPI document of its HTTP API.

// A program has entity types with their fields, and functions that clients can request:
//   types      {name, key: schema, fields: {name: schema}, methods: [function], constructors: [function]}
//   functions  {name, short, type, creates, params: [{name, schema, optional}], result: schema, process: {cancelable}}
export function program(doc) {
  const resolve = schema => schema?.$ref ? doc.components.schemas[schema.$ref.split('/').pop()] : schema
  const result = operation => operation.responses['200'].content['application/json'].schema.properties
  const types = new Map(), functions = new Map()
  for (const [path, item] of Object.entries(doc.paths)) {
    const [, , name, key, method] = path.split('/')
    if (item.get && key === '{key}' && !method) {
      types.set(name, {
        name, key: item.get.parameters.find(p => p.in === 'path').schema, fields: resolve(result(item.get).state).properties,
        methods: [], constructors: [],
      })
    }
  }
  for (const [path, item] of Object.entries(doc.paths)) {
    const operation = item.post
    if (!operation?.['x-sfc-parameters']) continue
    const [, , first, , method] = path.split('/')
    const f = {
      name: operation.operationId, short: method ?? first, type: method && first, creates: operation['x-sfc-creates'],
      params: operation['x-sfc-parameters'], result: result(operation).result, process: operation['x-sfc-process'],
    }
    functions.set(f.name, f)
    if (f.type) types.get(f.type)?.methods.push(f)
    else if (f.creates) types.get(f.creates)?.constructors.push(f)
  }
  return { name: doc.info.title, version: doc.info.version, types, functions, resolve }
}

// typeText returns a short name for the type of a schema.
export function typeText(schema) {
  if (!schema) return 'any'
  if (schema['x-sfc-ref']) return schema['x-sfc-ref']
  if (schema.$ref) return schema.$ref.split('/').pop().replace(/\.value$/, '')
  if (schema.allOf) return typeText(schema.allOf[0])
  if (schema.enum?.[0] === null) return ''
  if (schema.oneOf) return 'number'
  if (schema.type === 'array') return `list of ${typeText(schema.items)}`
  if (schema.type === 'object') return schema.additionalProperties ? `map to ${typeText(schema.additionalProperties)}` : 'struct'
  if (schema.type === 'string') return { 'date-time': 'time', byte: 'base64' }[schema.format] ?? 'text'
  return schema.type ?? 'any'
}
