/** Removes the keys that release 2.0.0 sends in each report, but never reads. */
export const removeConstantKeys = (message: string): string =>
  message.replaceAll(/,("stays":\[\]|"dryRun":true|"paced":true)/g, '');
