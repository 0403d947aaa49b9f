export const isSynced = () => false;
