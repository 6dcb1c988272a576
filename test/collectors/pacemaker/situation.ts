import { readFileSync } from 'node:fs';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import type { StatusFileWithLiveness } from '../../../exporter/collectors/pacemaker/reading/helper-client.ts';
import { PacemakerStatusReader } from '../../../exporter/collectors/pacemaker/reading/reader.ts';
import type {
  PacemakerResource,
  PacemakerState,
} from '../../../exporter/collectors/pacemaker/state.ts';

/** Reads XML that was recorded on a real cluster, such as `healthy-status`. */
export const readRecordedXml = (name: string): string =>
  readFileSync(new URL(`situations/${name}.xml`, import.meta.url), 'utf8');

/** Parses the recorded status of a situation, such as `healthy`. */
export const loadState = (situation: string, configurationXml = ''): PacemakerState =>
  parsePacemakerStatus(
    readRecordedXml(`${situation}-status`),
    configurationXml,
  ) as PacemakerState;

/** Parses the recorded status of a situation, with the configuration recorded for it. */
export const loadStateWithConfiguration = (situation: string): PacemakerState =>
  loadState(situation, readRecordedXml(`${situation}-configuration`));

/** Returns the resource with this ID, and throws if there is none. */
export function getResource(
  { resources }: PacemakerState,
  id: string,
): PacemakerResource {
  const resource = resources.find((each) => each.id === id);
  if (resource === undefined) throw new Error(`Unknown resource ${id}`);
  return resource;
}

/** The content of the file format.xml. */
export const FORMAT_XML = '<format number="1" />\n';

/**
 * Creates fresh helper output with an empty configuration and no simulated causes. `read`
 * provides the text of the other files.
 */
export const createHelperOutput =
  (read: (name: string) => string) =>
  (name: string): StatusFileWithLiveness => {
    if (name === 'format') return { text: FORMAT_XML, ageMs: 0 };
    const text = name === 'configuration' || name === 'reasons' ? '' : read(name);
    return { text, ageMs: 0 };
  };

/** Creates a reader that always reports the recorded status of a situation. */
export const createRecordedReader = (situation: string): PacemakerStatusReader =>
  new PacemakerStatusReader(
    createHelperOutput((name) =>
      name === 'losses' ? '' : readRecordedXml(`${situation}-${name}`),
    ),
  );
