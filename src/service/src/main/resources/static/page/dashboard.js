// Whether the web UI is the dashboard of an application, where logging in and adding a machine work differently.

export const isDashboard = await fetch('page/dashboard.json')
  .then(answer => answer.ok && answer.json())
  .catch(() => false);
