// A classic script, so that it runs before the first paint.
try {
  document.documentElement.dataset.theme = localStorage.getItem('quorate.theme') ?? '';
} catch {
  // Storage is disabled, so the system's theme applies.
}
