/** @param {any} members @returns {import("./session.js").SessionInfo} */
export function infoOf(members: any): import("./session.js").SessionInfo;
