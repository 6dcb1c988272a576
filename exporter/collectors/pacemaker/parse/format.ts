import { isKnownHelperFormat } from '../../helper-format.ts';
import { parseXml } from './xml.ts';

/** Whether the exporter understands the files of pacemaker-status, by its format.xml and reasons.xml. */
export function isCompatibleOutput(
  formatXml: string | undefined,
  reasonsXml = '',
): boolean {
  // Among the helpers without a number, this element marks those before 2.0.0. They know no
  // database agents, and so predict failovers that would not happen.
  if (formatXml === undefined) return !reasonsXml.includes('<reboot ');
  const format = parseXml(formatXml).find(({ tagName }) => tagName === 'format');
  return isKnownHelperFormat(format?.attributes.number ?? '');
}
