// CEL expressions for the scenarios of admission policies, one in each line. `object` is a ConfigMap with the data a="1" and b="x y".

const lines = (text: string): string[] => text.trim().split("\n");

/** They compile. Each gives a value that can be formatted, or fails when it is evaluated. */
export const evaluated: readonly string[] = lines(`
object.data.missing
object.data.?missing.orValue('none')
object.?spec.?replicas.hasValue()
has(object.metadata.labels) && 'a' in object.metadata.labels
int(object.data.a) / 0
int(object.data.b)
object.data.a + 1
object.data.b.split(' ')[2]
object.data.b.substring(2, 9)
object.data.b.indexOf('y', 5)
object.data.b.replace(' ', '-').upperAscii().charAt(1)
object.data.all(k, v, v.size() > 0)
object.data.transformMap(k, v, k + v)['a']
object.data.transformList(k, v, v).sort()
object.data.exists_one(k, k == 'a')
object.data.b.find('[a-z]$') + object.data.b.findAll('[a-z]', 1)[0]
object.data.b.matches(object.data.b + '(')
object.metadata.creationTimestamp == null
oldObject == null
oldObject.data
request.operation + ' ' + request.kind.kind + ' ' + request.name + ' ' + request.options.kind
request.subResource
request.dryRun
request.userInfo.groups
namespaceObject.metadata.labels.size() > 0 && namespaceObject.status.phase == 'Active'
namespaceObject.spec.finalizers
9223372036854775807 + int(object.data.a)
uint(object.data.a) - 2u
double(object.data.a) / 3.0
string(1e21) + string(0.00001) + string(2.0)
1 < 1.5 && 2u > 1 && dyn(1) == 1.0
[3, 1, 2].isSorted() || [3, 1, 2].sum() == 6 && [3, 1, 2].min() == 1
[1].filter(x, x > 1).max()
[1, 2, 1].lastIndexOf(1) + [1, 2, 1].distinct().size()
[[1], [2, 3]].flatten().reverse().slice(0, 2)
lists.range(3).sortBy(x, -x)
['a', 'b'].join('+')
sets.contains([1, 2], [2]) && sets.intersects([1], [1, 3]) && !sets.equivalent([1], [2])
{'a': 1}['b']
{'a': 1}[?'b'].or(optional.of(2)).value()
optional.none().value()
[?optional.none(), ?optional.of(1)]
[1, 2].first().orValue(0) + [1, 2].last().orValue(0)
quantity('1.5Gi').add(quantity('512Mi')).asInteger()
quantity('100m').asApproximateFloat()
quantity('100m').asInteger()
quantity(object.data.b).isInteger()
quantity('1k').compareTo(quantity('1000')) + quantity('1').sub(2).asInteger()
isQuantity('1e3') && !isQuantity('1 k')
url('https://a.example.com:8443/p%20q?x=1&x=2').getQuery()['x']
url('https://[::1]:80/p q').getEscapedPath() + url('https://[::1]:80/').getHostname()
url(object.data.b).getHost()
ip('2001:DB8::1').family() + ip('10.0.0.1').family()
ip.isCanonical('2001:DB8::1') || ip('127.0.0.1').isLoopback()
string(cidr('10.1.2.3/8').masked()) + string(cidr('10.1.2.3/8').ip())
cidr('10.0.0.0/8').containsIP('10.1.1.1') && cidr('10.0.0.0/8').containsCIDR('10.1.0.0/16')
string(ip(object.data.b))
isIP('010.0.0.1') || isIP('::ffff:1.2.3.4') || isCIDR('10.0.0.0/33')
semver('1.2.3-rc.1').isLessThan(semver('1.2.3')) && isSemver('v1.2', true) && !isSemver('1.2')
semver(object.data.b).major()
format.dns1123Label().validate(object.data.b).orValue([])
format.named('uuid').value().validate('x').orValue([])
format.qualifiedName().validate('a/b/c').orValue([])
format.datetime().validate('2020-01-01').orValue([])
duration('90m').getHours() + duration('1h').getMinutes()
string(timestamp('2020-02-29T23:00:00Z') + duration('1.5s'))
timestamp('2020-03-01T00:30:00Z').getDayOfYear('America/New_York')
string(timestamp(object.data.b))
string(duration(object.data.b))
'%d %.2f %x %e %b'.format([1, 2.345, 'a', 1000.0, 5])
'%s'.format([{'b': [1, null], 'a': 1.0}])
strings.quote('a"\\n')
size('héé') + size(b'h\\xc3\\xa9') + size(bytes(object.data.b))
type(object.data) == map && type(object.data.a) == string
bool(object.data.a)
`);

/** Most are refused as a validation, a message, an audit annotation or a match condition. */
export const doubtful: readonly string[] = lines(`
true
'text'
null
object.data.a
object.data.a == 1 ? 'a' : null
object.?data.orValue(true)
params.data.a == '1'
variables.missing
variables.size > 1
variables.kind
authorizer.requestResource.check('get').allowed()
authorizer.path('/').check('get').reason()
namespaceObject.metadata.name
namespaceObject.metadata.uid == ''
namespaceObject == null
request.uid == ''
request.object.data.a == ''
request.dryRun
[1, 'a'].size() == 2
'a'.matches('(')
duration('x') > duration('1s')
1 + 1.0 == 2.0
'a'.reverse() == 'a'
math.greatest(1, 2) == 2
base64.encode(b'a') == ''
cel.bind(x, 1, x == 1)
jsonpatch.escapeKey('a/b') == ''
Object{} == null
has(object)
object.data.all(k, k)
1 ==
'%d'.format(['a']) == ''
object.data.a.startsWith(1)
quantity('1').sign() == 1
`);

export const applyConfigurations: readonly string[] = lines(`
Object{data: {'c': object.data.a + 'x'}}
Object{data: {'a': object.data.a + 'x'}}
Object{metadata: Object.metadata{finalizers: ['example.com/a']}}
Object{metadata: Object.data{labels: {'a': 'b'}}}
Object{unknown: 1}
Object{data: {'c': 1}}
Object{data: {'c': object.data.missing}}
Object{metadata: Object.metadata{name: 'other'}}
Object{metadata: Object.metadata{labels: {'a': 'not valid'}}}
Object{immutable: variables.size > 1}
object
`);

export const jsonPatches: readonly string[] = lines(`
[JSONPatch{op: 'replace', path: '/data/a', value: object.data.a + 'x'}]
[JSONPatch{op: 'add', path: '/metadata/annotations', value: {jsonpatch.escapeKey('a/b'): 'c'}}]
[JSONPatch{op: 'add', path: '/unknown', value: 1}]
[JSONPatch{op: 'add', path: '/data/c', value: 1}]
[JSONPatch{op: 'add', path: '/metadata/annotations/a', value: 'b'}]
[JSONPatch{op: 'remove', path: '/data/missing'}]
[JSONPatch{op: 'test', path: '/data/a', value: '2'}, JSONPatch{op: 'remove', path: '/data'}]
[JSONPatch{op: 'move', from: '/data/a', path: '/data/c'}]
variables.size > 5 ? [JSONPatch{op: 'remove', path: '/data'}] : []
[]
`);

/** For DeviceClasses. Some are beyond the cost limit. */
export const deviceSelectors: readonly string[] = lines(`
device.attributes['a.io'].model.matches('^A1.*') && device.driver.endsWith('.io')
cel.bind(gpu, device.attributes['a.io'], gpu.model.matches('^A1.*') && gpu['name'].lowerAscii().contains('x'))
device.attributes['a.io'].?model.orValue('').contains('x')
device.attributes['a.io'].model.split('-').exists(part, part == 'x')
device.capacity['a.io'].memory.compareTo(quantity('1Gi')) >= 0
device.attributes['a.io'].version.isGreaterThan(semver('1.0.0'))
device.attributes.exists(d, device.attributes[d].exists(name, name.contains('x')))
device.attributes.all(a, device.attributes.all(b, device.attributes.all(c, device.attributes.all(d, true))))
device.attributes['a.io'].isFast
device.driver
`);
