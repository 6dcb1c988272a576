// For `node --import`: delays the exporter's calls of libcmap, as a busy machine does.
import koffi from 'koffi';

const { load } = koffi;

koffi.load = (name) => {
  const library = load(name);
  if (!name?.startsWith('libcmap')) return library;
  return {
    func(...declaration) {
      const call = library.func(...declaration);
      const { info } = call;
      const delayMs = info.name.startsWith('cmap_iter') ? 100 : 2;
      const async = (...args) => setTimeout(call.async, delayMs, ...args);
      return Object.assign((...args) => call(...args), { info, async });
    },
  };
};
