// Loaded only where the page is the dashboard of an application.

export default { isDashboard: true };
