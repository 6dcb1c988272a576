import { type Element, elements, find, parseXml } from './xml.ts';

type Values = ReadonlyMap<string, string>;

/** The part of Pacemaker's configuration that crm_mon(8) does not show. */
export class Cib {
  readonly options: Values;
  /** What holds for each resource that does not say otherwise. */
  readonly defaults: Values;
  /** By their names. */
  readonly nodes: ReadonlyMap<string, Element>;
  /** The fencing topology. */
  readonly levels: readonly Element['attributes'][];
  readonly constraints: readonly Element[];
  /** The members of each group, in their order. */
  readonly groups: string[][] = [];
  /** Groups, clones, bundles and templates, too. */
  readonly #resources = new Map<string, Element>();
  readonly #parents = new Map<string, string | undefined>();
  /** What a group, a clone, a bundle or a tag has, and what is made from a template. */
  readonly #members = new Map<string, string[]>();

  constructor(xml: string) {
    const root = parseXml(xml).find(({ tagName }) => tagName === 'configuration');
    const section = (name: string) => elements(find(root, name)[0]?.children);
    this.options = new Map(section('crm_config').flatMap(pairs));
    this.defaults = valuesIn(root, 'meta_attributes');
    this.nodes = new Map(
      section('nodes').map((node) => [`${node.attributes.uname}`, node]),
    );
    this.levels = section('fencing-topology').map(({ attributes }) => attributes);
    this.constraints = section('constraints');
    for (const tag of section('tags'))
      this.#members.set(idOf(tag), find(tag, 'obj_ref').map(idOf));
    this.#add(section('resources'));
  }

  has(resource: string): boolean {
    return this.#resources.has(resource);
  }

  parametersOf(resource: string): Values {
    return this.valuesOf(resource, 'instance_attributes');
  }

  /** With those of its template. */
  valuesOf(resource: string, block: string): Values {
    const element = this.#resources.get(resource);
    const template = this.#resources.get(`${element?.attributes.template}`);
    return new Map([...valuesIn(template, block), ...valuesIn(element, block)]);
  }

  /** A meta attribute of the resource and of what is around it, the nearest first. */
  metaOf(resource: string | undefined, name: string): [owner: string, value: string][] {
    if (resource === undefined) return [];
    const value = this.valuesOf(resource, 'meta_attributes').get(name);
    const around = this.metaOf(this.#parents.get(resource), name);
    return value === undefined ? around : [[resource, value], ...around];
  }

  /** The single resources for which a name in a constraint stands. */
  membersOf(name: string): readonly string[] {
    const found = new Set([name]);
    // What is added meanwhile has its turn, too.
    for (const each of found)
      for (const member of this.#members.get(each) ?? []) found.add(member);
    return [...found].filter((each) => !this.#members.has(each));
  }

  #add(found: readonly Element[], parent?: string): void {
    for (const element of found.filter(({ tagName }) => RESOURCE.test(tagName))) {
      const id = idOf(element);
      if (this.has(id)) continue;
      this.#resources.set(id, element);
      this.#parents.set(id, parent);
      for (const owner of [parent, element.attributes.template])
        if (owner && owner !== id)
          this.#members.set(owner, [...(this.#members.get(owner) ?? []), id]);
      if (element.tagName === 'group')
        this.groups.push(find(element, 'primitive').map(idOf));
      this.#add(elements(element.children), id);
    }
  }
}

const RESOURCE = /^(primitive|template|group|clone|master|bundle)$/;

export const idOf = ({ attributes }: Element): string => String(attributes.id);

export const valuesIn = (element: Element | undefined, block: string): Values =>
  new Map(find(element, block).flatMap(pairs));

const pairs = (set: Element) =>
  find(set, 'nvpair').map(
    ({ attributes: { name, value } }) => [String(name), String(value)] as const,
  );
